"""A Django project in one file: its settings, its pages, its worker and its job."""

import os
import sys
import time
from pathlib import Path
from urllib.parse import urlsplit

from django.conf import settings
from django.core.management import execute_from_command_line
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import JsonResponse
from django.urls import path

url = urlsplit(os.environ["DATABASE_URL"])
database = {"NAME": url.path[1:], "USER": url.username, "PASSWORD": url.password}
settings.configure(
    ALLOWED_HOSTS=["*"],
    DATABASES={
        "default": {
            "ENGINE": "django.db.backends.postgresql",
            "HOST": url.hostname,
            "PORT": url.port,
            **database,
        }
    },
    INSTALLED_APPS=["notes"],
    ROOT_URLCONF=__name__,
    SECRET_KEY=os.environ["SECRET_KEY"],
)
VERSION = Path(__file__).with_name("version").read_text()


def index(request):
    with connection.cursor() as cursor:
        cursor.execute("select count(*) from note")
        return JsonResponse({"version": VERSION, "notes": cursor.fetchone()[0]})


def fail(request):
    print(f"{request.headers['X-Request-Id']} divides by zero", file=sys.stderr)
    return 1 / 0


urlpatterns = [path("", index), path("fail", fail), path("health", lambda request: JsonResponse({}))]
application = get_wsgi_application()

if __name__ == "__main__":
    if sys.argv[1] == "work":
        time.sleep(86400)
    execute_from_command_line()
