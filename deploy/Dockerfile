# The image for compose.yaml. Its base has a shell because the start commands there need one.
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags '-s -w' -o /cairn ./cmd/cairn

FROM debian:stable-slim
COPY --from=build /cairn /usr/local/bin/cairn
VOLUME /var/lib/cairn
ENTRYPOINT []
CMD ["cairn", "server"]
