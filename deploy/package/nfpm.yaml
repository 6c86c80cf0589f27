# The .deb and the .rpm. scripts/linux-package.ts sets the variables, and adds the completions.
name: aether
version: ${VERSION}
arch: ${ARCH}
section: devel
maintainer: The Aether authors
license: Apache-2.0
description: |-
  Maven repository server
  Aether hosts and proxies Maven artifacts, without a database or a JVM.
  Three nodes form a replicated cluster.

contents:
  - { src: "${PROGRAM}", dst: /usr/lib/aether, type: tree, expand: true }
  - { src: ../lib/aether/bin/aether, dst: /usr/bin/aether, type: symlink }
  - { src: "${PROGRAM}/deploy/*.service", dst: /usr/lib/systemd/system/, expand: true }
  - { dst: /usr/share/doc/aether, type: dir, file_info: { mode: 0755 } }
  - { src: "${PROGRAM}/LICENSE", dst: /usr/share/doc/aether/copyright, expand: true }
  - src: completion.bash
    dst: /usr/share/bash-completion/completions/aether
    file_info: &readable { mode: 0644 }
  - src: completion.fish
    dst: /usr/share/fish/vendor_completions.d/aether.fish
    file_info: *readable
  - src: completion.zsh
    dst: /usr/share/zsh/vendor-completions/_aether
    packager: deb
    file_info: *readable
  - src: completion.zsh
    dst: /usr/share/zsh/site-functions/_aether
    packager: rpm
    file_info: *readable
  - src: needrestart.conf
    dst: /etc/needrestart/conf.d/aether.conf
    type: config
    packager: deb
    file_info: *readable

scripts:
  preremove: pre-remove.sh
  postremove: post-remove.sh

overrides:
  deb:
    depends: ["libc6 (>= 2.28)", libatomic1, libstdc++6, passwd]
    scripts:
      postinstall: install.sh
  rpm:
    depends: ["glibc >= 2.28", libatomic, libstdc++, shadow-utils]

rpm:
  # Not the build machine's name.
  buildhost: localhost
  scripts:
    # During %post, the files of the previous version are still there.
    posttrans: install.sh
