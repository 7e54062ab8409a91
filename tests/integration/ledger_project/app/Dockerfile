FROM scratch AS live
ADD base.tar app.py /
ENTRYPOINT ["python3", "/app.py"]

FROM live AS debug
ENTRYPOINT ["false"]
