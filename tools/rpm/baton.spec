# `tools/package rpm` fills in the version and the changelog. To build the result on Fedora:
#     dnf builddep baton-*.src.rpm && rpmbuild --rebuild baton-*.src.rpm
Name:           baton
Version:        0
Release:        1%{?dist}
Summary:        Failover controller: one service, exactly one server
License:        MIT
Source0:        %{name}-%{version}.tar.gz

BuildRequires:  cmake >= 4.4
BuildRequires:  gcc >= 16
BuildRequires:  golang-github-evanw-esbuild
BuildRequires:  jansson-devel
BuildRequires:  zlib-devel
BuildRequires:  krb5-devel
BuildRequires:  libcap-ng-devel
BuildRequires:  libcurl-devel
BuildRequires:  libevent-devel
BuildRequires:  libseccomp-devel
BuildRequires:  libsmartcols-devel
BuildRequires:  libxml2-devel
BuildRequires:  lowdown
BuildRequires:  lua-devel >= 5.4
BuildRequires:  ninja-build
BuildRequires:  openssl-devel
BuildRequires:  pkgconf-pkg-config
BuildRequires:  sqlite-devel
BuildRequires:  systemd-devel
BuildRequires:  uthash-devel
# The programs that baton, the fences and the supplied hooks run. curl-minimal has no SMTP, which notify-mail needs.
Requires:       bash
Requires:       ca-certificates
Requires:       coreutils
Requires:       curl
Requires:       gawk
Requires:       grep
Requires:       gzip
Requires:       iproute
Requires:       jq
Requires:       (libcurl-full or libcurl4)
Requires:       openssh-clients
Requires:       openssl
Requires:       sed
Requires:       tar
Requires:       util-linux
Requires(post): systemd
Requires(preun): systemd
Requires(postun): systemd
Recommends:     gssntlmssp
Recommends:     iputils
Suggests:       etcd
Suggests:       ipmitool

%description
Baton keeps a service running on exactly one of several servers. It watches a
primary and its standby, moves the service when the primary fails, and moves it
back afterwards. This package has the daemon, the command line with its
simulator, the policies, the hooks and the manual.

%prep
%autosetup

%build
cmake -S . -B build -G Ninja -DCMAKE_INSTALL_PREFIX=%{_prefix} -DCMAKE_INSTALL_SBINDIR=%{_sbindir} \
    -DCMAKE_INSTALL_LIBEXECDIR=%{_libexecdir} -DCMAKE_INSTALL_DOCDIR=%{_docdir}/%{name} \
    -DBATON_ZSH_DIR=share/zsh/site-functions
cmake --build build %{?_smp_mflags}

%install
DESTDIR=%{buildroot} cmake --install build %{!?fedora:--strip}
gzip -9n %{buildroot}%{_mandir}/man*/*
install -d %{buildroot}%{_sysconfdir}/baton/conf.d %{buildroot}%{_sysconfdir}/baton/hooks
install -m 644 README.md SECURITY.md .github/CHANGELOG.md %{buildroot}%{_docdir}/%{name}

%check
build/tools/baton/baton policy check policies/postfix-floating-ip.lua

%pre -f tools/debian/baton.preinst

# The scripts call systemd directly, because its macros do not exist where rpmbuild runs on Debian.
%post
systemd-sysusers baton.conf || :
systemd-tmpfiles --create baton.conf || :
if [ "$1" -eq 1 ]; then
    systemctl --no-reload preset batond.service baton-runner.socket || :
fi

%preun
if [ "$1" -eq 0 ]; then
    systemctl disable --now batond.service baton-runner.socket || :
    systemctl stop baton-runner.service || :
    # Take Baton's files off the nodes, or the service could not start after a reboot.
    [ ! -e /var/lib/baton/journal.db ] ||
        runuser -u "$(stat -c %%U /var/lib/baton)" -- batond --config /etc/baton/baton.xml --release ||
            echo 'batond: files remain on the nodes, and keep the service from starting. Run there: baton-node remove GROUP' >&2
fi

# An upgrade restarts the daemon. The service stays where it is.
%postun
systemctl daemon-reload || :
# A batond that does not start would leave the service unguarded.
if [ "$1" -ge 1 ]; then
    if [ ! -e /etc/baton/baton.xml ] || batond --config /etc/baton/baton.xml --check >/dev/null; then
        systemctl try-restart batond.service || :
    fi
fi

%files
%license LICENSE
%doc %{_docdir}/%{name}
%dir %{_sysconfdir}/baton
%dir %{_sysconfdir}/baton/conf.d
%dir %{_sysconfdir}/baton/hooks
%{_bindir}/baton
%{_bindir}/baton-migrate
%{_sbindir}/batond
%{_libexecdir}/baton
%{_datadir}/baton
%{_datadir}/bash-completion/completions/baton
%{_datadir}/zsh/site-functions/_baton
%{_mandir}/man[1578]/baton*
%{_prefix}/lib/systemd/system/baton*
%{_prefix}/lib/sysusers.d/baton.conf
%{_prefix}/lib/tmpfiles.d/baton.conf

%changelog
