# Used by packaging/compat/rpm, which defines rota_version and rota_top.
%global __os_install_post %{nil}
%global link_units /usr/lib/rota-pacemaker-compat/link-units

Name: rota-pacemaker-compat
Version: %{rota_version}
Release: 1
Summary: Rota in the place of Pacemaker and Corosync
License: Apache-2.0
BuildArch: noarch
Requires: (rota >= %{version} or rota-remote >= %{version})
Provides: pacemaker = 3.0.2, pacemaker-cli = 3.0.2, pacemaker-remote = 3.0.2, pcmk-cluster-manager = 3.0.2
Provides: corosync = 3.1.9
# Not Obsoletes: a routine update would then replace a running Pacemaker. The DLM needs the real Corosync.
Conflicts: pacemaker, pacemaker-cli, pacemaker-remote, corosync, dlm

%description
Provides the tools, systemd units and corosync.conf that agents, pcs, crmsh and
scripts expect from Pacemaker and Corosync, backed by Rota.

%install
"%{rota_top}/packaging/compat/stage" "%{buildroot}"
install -D -m 644 "%{rota_top}/LICENSE" "%{buildroot}/usr/share/licenses/%{name}/LICENSE"

%pre
conf=/etc/corosync/corosync.conf
if [ -f $conf ] && [ ! -L $conf ]; then
    cp -p --backup=numbered $conf $conf.before-rota
fi
# The replaced packages own the ocf:pacemaker agents and the sample alert agents, which the configuration may use.
# They are put back at the end of the transaction.
if [ "$1" = 1 ]; then
    for directory in /usr/lib/ocf/resource.d/pacemaker /usr/share/pacemaker/alerts; do
        [ ! -d $directory ] || cp -aT $directory $directory.before-rota || exit 1
    done
fi

%posttrans
for directory in /usr/lib/ocf/resource.d/pacemaker /usr/share/pacemaker/alerts; do
    if [ -d $directory.before-rota ]; then
        cp -anT $directory.before-rota $directory
        rm -r $directory.before-rota
    fi
done
%{link_units} add

%preun
[ "$1" != 0 ] || %{link_units} remove

%postun
# Rota's own package provides these links too, where no other package has the name.
if [ "$1" = 0 ] && [ -d /usr/lib/rota/tools ]; then
    for tool in /usr/lib/rota/tools/*; do
        link=/usr/sbin/$(basename "$tool")
        [ -e "$link" ] || ln -sf "../lib/rota/tools/$(basename "$tool")" "$link"
    done
fi

%files
%defattr(-,root,root)
/etc/corosync
/usr/sbin/*
/usr/lib/pacemaker
/usr/libexec/pacemaker
/usr/lib/rota-pacemaker-compat
%license /usr/share/licenses/%{name}
