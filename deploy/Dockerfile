# Builds an image from a checkout, on a host that has Docker but no Go. Unlike the image of
# `make dist` (deploy/dist/image.go), it has a shell and runs as root by default.
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o /cairn ./cmd/cairn

FROM debian:stable-slim
COPY --from=build /cairn /usr/local/bin/cairn
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
# A new volume gets the owner of the directory that it covers, so user 65532 can run a node too.
RUN install -d -m 0700 -o 65532 -g 65532 /var/lib/cairn /var/lib/cairn-tokens
ENV CAIRN_DIR=/var/lib/cairn
VOLUME /var/lib/cairn
EXPOSE 2049 7400 9000 9001 9002 10809
CMD ["cairn", "server"]
