FROM scratch
ADD busybox.tar /
# The converter cannot see this path, as with an image from a registry.
ARG STATE=/state
VOLUME $STATE
CMD ["/bin/sh", "-c", "until [ -e /go ]; do sleep 0.2; done; exec httpd -f -p 3306 -h /state"]
