# The deb and the rpm. build.sh sets the variables and fills STAGE.
name: cdcd
version: ${VERSION}
arch: ${ARCH}
maintainer: ${MAINTAINER}
section: database
license: Apache-2.0
description: |-
  change data capture from MySQL and MariaDB to Kafka
  cdcd reads the binlog and writes every row change to Kafka, exactly once.
  It accepts Debezium's connector files and writes the same records.
recommends: [ca-certificates]
umask: 0o022

contents:
  - {src: "${STAGE}/usr/bin/cdcd", dst: /usr/bin/, expand: true}
  - {src: "${STAGE}/usr/lib/systemd/system/cdcd.service", dst: /usr/lib/systemd/system/, expand: true}
  - {src: "${STAGE}/usr/lib/sysusers.d/cdcd.conf", dst: /usr/lib/sysusers.d/, expand: true}
  - {src: "${STAGE}/usr/share/man/man1/cdcd.1.gz", dst: /usr/share/man/man1/, expand: true}
  - {src: "${STAGE}/usr/share/bash-completion/completions/cdcd", dst: /usr/share/bash-completion/completions/, expand: true}
  - {src: "${STAGE}/usr/share/fish/vendor_completions.d/cdcd.fish", dst: /usr/share/fish/vendor_completions.d/, expand: true}
  - {src: "${STAGE}/usr/share/zsh/site-functions/_cdcd", dst: /usr/share/zsh/vendor-completions/, expand: true, packager: deb}
  - {src: "${STAGE}/usr/share/zsh/site-functions/_cdcd", dst: /usr/share/zsh/site-functions/, expand: true, packager: rpm}
  - {src: "${STAGE}/usr/share/doc/cdcd", dst: /usr/share/doc/cdcd, type: tree, expand: true}
  - {src: "${STAGE}/usr/share/cdcd", dst: /usr/share/cdcd, type: tree, expand: true}
  - {src: LICENSE, dst: /usr/share/doc/cdcd/copyright, packager: deb, file_info: {mode: 0644}}
  # Connector files may hold passwords, so other users cannot enter /etc/cdcd.
  - {dst: /etc/cdcd, type: dir, file_info: {group: cdcd, mode: 0750}}
  - {dst: /etc/cdcd/connectors.d, type: dir, file_info: {group: cdcd, mode: 0750}}
  - {src: deploy/package/cdcd.yaml, dst: /etc/cdcd/cdcd.yaml, type: config|noreplace, file_info: {group: cdcd, mode: 0640}}
  - {dst: /var/lib/cdcd, type: dir, file_info: {owner: cdcd, group: cdcd, mode: 0700}}

scripts:
  preinstall: deploy/package/preinstall.sh
  postinstall: deploy/package/postinstall.sh
  preremove: deploy/package/preremove.sh
  postremove: deploy/package/postremove.sh

deb:
  predepends: [passwd]
rpm:
  buildhost: localhost # the default, this machine's name, is not reproducible
overrides:
  rpm:
    depends: [/usr/sbin/useradd]
