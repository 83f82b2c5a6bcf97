# A static binary in an empty image, run by an unprivileged user.
# The build stage runs on the builder's platform and cross-compiles, so it needs no emulator.
FROM --platform=$BUILDPLATFORM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
COPY internal/unlinked internal/unlinked
RUN --mount=type=cache,target=/go/pkg/mod go mod download
COPY . .
ARG TARGETOS
ARG TARGETARCH
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    CGO_ENABLED=0 GOOS=$TARGETOS GOARCH=$TARGETARCH go build -trimpath -o /out/usr/bin/cdcd ./cmd/cdcd \
 && mkdir -p /out/usr/share/doc/cdcd \
 && go run ./internal/tools/licences "$TARGETOS/$TARGETARCH" > /out/usr/share/doc/cdcd/licences.txt
# Add the files that the static binary needs at run time: CA certificates, time zone
# data and directories that the unprivileged user can write to. Also add the licence.
RUN mkdir -p /out/etc/ssl/certs /out/var/lib/cdcd /out/tmp \
 && cp /etc/ssl/certs/ca-certificates.crt /out/etc/ssl/certs/ \
 && cp LICENSE /out/usr/share/doc/cdcd/ \
 && cp "$(go env GOROOT)/lib/time/zoneinfo.zip" /out/usr/share/zoneinfo.zip \
 && chmod 1777 /out/tmp && chmod 0700 /out/var/lib/cdcd && chown 65532:65532 /out/var/lib/cdcd

FROM scratch
COPY --from=build /out/ /
ENV ZONEINFO=/usr/share/zoneinfo.zip
USER 65532:65532
WORKDIR /var/lib/cdcd
VOLUME /var/lib/cdcd
EXPOSE 8083
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/bin/cdcd"]
CMD ["run", "--config", "/etc/cdcd/cdcd.yaml"]
