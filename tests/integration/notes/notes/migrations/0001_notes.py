from django.db import migrations


class Migration(migrations.Migration):
    operations = (migrations.RunSQL("create table note (text text)"),)
