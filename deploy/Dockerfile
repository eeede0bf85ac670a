# Builds the image from a checkout, on a host that has Docker but no Go. `make dist` writes an
# equivalent image without Docker; keep the two alike (deploy/dist/image.go).
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make build
RUN install -D bin/cairn /image/usr/local/bin/cairn && \
    install -D -m 0644 /etc/ssl/certs/ca-certificates.crt /image/etc/ssl/certs/ca-certificates.crt && \
    printf 'root:x:0:0::/:\ncairn:x:65532:65532::/var/lib/cairn:\n' >/image/etc/passwd && \
    printf 'root:x:0:\ncairn:x:65532:\n' >/image/etc/group && \
    install -d -m 1777 /image/tmp && \
    mkdir -p /image/var/lib && \
    install -d -m 0700 -o 65532 -g 65532 /image/var/lib/cairn /image/var/lib/cairn-tokens

FROM scratch
COPY --from=build /image /
USER 65532:65532
ENV PATH=/usr/local/bin HOME=/var/lib/cairn CAIRN_DIR=/var/lib/cairn
WORKDIR /var/lib/cairn
VOLUME /var/lib/cairn
EXPOSE 7400 9000 9001 9002 10809
CMD ["cairn", "server"]
