#!/bin/sh
# bare-system.sh DIRECTORY [RELEASE]: installs a minimal system with systemd there, from this
# machine's package sources and by default of its release. It has neither Node nor libatomic. Its
# only package source is a local folder with libatomic1, so apt resolves dependencies offline.
set -eu
root=$1
[ ! -d "$root" ] || exit 0
part=$root.part
rm -rf "$part"

. /etc/os-release
sources=/etc/apt/sources.list.d/$ID.sources
[ -f "$sources" ] || sources=/etc/apt/sources.list
release=${2:-$VERSION_CODENAME}
sed "s/$VERSION_CODENAME/$release/g" "$sources" >"$root.${sources##*.}"

mmdebstrap --quiet --variant=apt --include=systemd,systemd-sysv,dbus,passwd,sudo,curl \
  --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/man/*' \
  --customize-hook='mkdir "$1/srv/packages" && cd "$1/srv/packages" &&
    APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get -qq -o APT::Sandbox::User=root download libatomic1' \
  "$release" "$part" "$root.${sources##*.}"

cd "$part/srv/packages"
for file in *.deb; do
  dpkg-deb --field "$file"
  echo "Filename: $file"
  echo "Size: $(stat -c %s "$file")"
  echo "SHA256: $(sha256sum "$file" | cut -d ' ' -f 1)"
done >Packages
rm -f "$part"/etc/apt/sources.list.d/* "$part"/etc/systemd/system/timers.target.wants/*
echo 'deb [trusted=yes] file:/srv/packages ./' >"$part/etc/apt/sources.list"
chroot "$part" apt-get -qq update
chroot "$part" useradd --create-home --shell /bin/bash ann
echo 'ann ALL=(ALL) NOPASSWD: ALL' >"$part/etc/sudoers.d/ann"
mv "$part" "$root"
