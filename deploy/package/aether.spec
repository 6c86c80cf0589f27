# scripts/linux-package.ts lays out the files, and defines the macros that begin with aether_.
Name: aether
Version: %{aether_version}
Release: 1
Summary: Maven repository server
License: Apache-2.0
# SUSE has other names for the packages that provide these.
Requires: glibc >= 2.28, libatomic.so.1()(64bit), libstdc++.so.6()(64bit), /usr/sbin/useradd, /usr/bin/nsenter
AutoReqProv: no

# The binaries may be for another CPU, and are packed as they are.
%global __os_install_post %{nil}
%global __arch_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none

# The result does not depend on the build machine's name or defaults.
%global _buildhost localhost
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8
%global _rpmformat 4

%description
Aether hosts and proxies Maven artifacts, without a database or a JVM.
Three nodes form a replicated cluster.

%install
cp -a "%{aether_root}/." "%{buildroot}"

%files
%defattr(-, root, root)
/usr/bin/aether
/usr/lib/aether
/usr/lib/systemd/system/*.service
/usr/lib/systemd/system/*.socket
/usr/share/doc/aether
/usr/share/bash-completion/completions/aether
/usr/share/fish/vendor_completions.d/aether.fish
/usr/share/zsh/site-functions/_aether

# Until the end of the transaction, the files of the previous version are still there.
%posttrans -f %{aether_scripts}/install.sh

%preun -f %{aether_scripts}/pre-remove.sh

%postun -f %{aether_scripts}/post-remove.sh
