# Used by packaging/rpm, which defines rota_package, rota_version and rota_top.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none

Name: %{rota_package}
Version: %{rota_version}
Release: 1
%if "%{name}" == "rota"
Summary: High-availability cluster resource manager
Conflicts: rota-remote
%else
Summary: Remote node of a Rota high-availability cluster
Conflicts: rota
%endif
License: Apache-2.0
# Red Hat's and SUSE's packages have different names.
Requires: (iproute or iproute2)
Requires(pre): /usr/sbin/groupadd, /usr/sbin/useradd
Recommends: resource-agents, fence-agents-ipmilan

%description
Rota keeps virtual IPs, databases and other services running when a process or
node fails. One daemon replaces Pacemaker and Corosync. It uses the command
syntax of pcs, and runs existing resource agents and fence agents.

%install
ROTA_PACKAGE=%{name} "%{rota_top}/packaging/stage" "%{buildroot}" /usr/lib/systemd/system
install -D -m 644 "%{rota_top}/LICENSE" "%{buildroot}/usr/share/licenses/%{name}/LICENSE"

%pre
%include %{rota_top}/packaging/preinst
getent group haclient >/dev/null || groupadd --system haclient
getent passwd hacluster >/dev/null ||
    useradd --system --gid haclient --home-dir /var/lib/rota --no-create-home \
        --shell /sbin/nologin --comment "Cluster manager" hacluster

%post
# Some agents call these tools by their absolute paths. Pacemaker's own are left in place.
for tool in /usr/lib/rota/tools/*; do
    link=/usr/sbin/$(basename "$tool")
    [ -e "$link" ] || ln -sf "../lib/rota/tools/$(basename "$tool")" "$link"
done
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload
    # The signal restarts it and keeps its resources running. Before systemd 244, 'systemctl restart' stops them.
    if systemctl --quiet is-active rota-remoted.service; then
        systemctl kill --kill-who=main --signal=HUP rota-remoted.service || true
    fi
    if systemctl --quiet is-active rotad.service && ! systemctl reload rotad.service; then
        echo "rota: reloading rotad failed, so the previous version may still be running." \
            "'journalctl -u rotad' says why. Fix that, then run 'systemctl reload rotad'." >&2
    fi
fi

%posttrans
# Last, because the same transaction may install the policy, or remove Rota's other package.
/usr/lib/rota/selinux-policy install || true

%preun
# An upgrade leaves the daemon running. A removal moves the resources away first.
if [ "$1" = 0 ]; then
    # One unit at a time: systemctl does nothing if any is missing, and rota-remote has no rotad.service.
    for unit in rotad.service rota-remoted.service rota-arbiter.service; do
        if [ -d /run/systemd/system ] && [ -e "/usr/lib/systemd/system/$unit" ]; then
            systemctl disable --now "$unit" || true
        fi
    done
    for tool in /usr/lib/rota/tools/*; do
        link=/usr/sbin/$(basename "$tool")
        case "$(readlink "$link")" in ../lib/rota/tools/*) rm -f "$link" ;; esac
    done
    # Without the cluster, nothing could start the units that it has guarded.
    for guard in /etc/systemd/system/*.d/zz-rota-guard.conf; do
        rm -f "$guard"
        rmdir "$(dirname "$guard")" 2>/dev/null || true
    done
    [ ! -d /run/systemd/system ] || systemctl daemon-reload || true
    /usr/lib/rota/selinux-policy remove || true
fi

%files
%defattr(-,root,root)
/usr/bin/rota
/usr/sbin/*
/usr/lib/rota
/usr/lib/ocf/resource.d/rota
/usr/lib/firewalld/services/rota.xml
/usr/lib/systemd/system/*
/usr/lib/sysusers.d/rota.conf
/usr/share/bash-completion/completions/rota
/usr/share/man/man8/*
/usr/share/selinux/packages/rota.cil
%doc /usr/share/doc/rota
%license /usr/share/licenses/%{name}
