#!/bin/sh
# The cluster's tools and the server's programs, as far as the agent uses them. What nodes say to
# each other is a file a node in $STORE.
me=${0##*/}
node=$OCF_RESKEY_CRM_meta_on_node
case $me in
crm_node) printf '%s\n' '1 node1 member' '2 node2 member' '3 node3 lost' ;;
attrd_updater | crm_attribute)
    name=score
    for word; do
        case $last in -n) name=$word ;; -U | -v) value=$word ;; esac
        case $word in -Q) query=1 ;; -D) delete=1 ;; esac
        last=$word
    done
    # The cluster manager is busy, and answers questions only.
    [ -e "$STORE/deaf" ] && [ ! "$query" ] && exit 1
    mkdir -p "$STORE/$name"
    cd "$STORE/$name" || exit 1
    if [ "$query" ]; then
        for file in *; do [ -e "$file" ] && echo "name=\"$name\" host=\"$file\" value=\"$(cat "$file")\""; done
        exit 0
    fi
    if [ "$delete" ]; then rm -f "$node"; else echo "$value" >"../$node.new" && mv "../$node.new" "$node"; fi
    ;;
mariadbd)
    if [ -e "$STORE/slow" ]; then
        # As it is before it has read its options.
        echo $$ >"$STORE/slow.new" && mv "$STORE/slow.new" "$STORE/began"
        sleep 20
    fi
    for word; do
        case $word in --datadir=*) cd "${word#*=}" || exit 1 ;; --wsrep-recover) recover=1 ;; esac
    done
    if [ "$recover" ]; then
        [ -e fault ] && cat fault && exit 1
        echo "WSREP: Recovered position: $(cat position)"
        exit 0
    fi
    [ -e broken ] && exit 1
    printf '"status": {\n"state": "SYNCED",\n"comment": "Operational",\n"progress": { "total": 0, "done": 0 }\n}' \
        >wsrep_status.json
    echo $$ >process
    echo "$@" >started
    # It goes on without its files, though not for ever.
    for _ in $(seq 600); do sleep 0.1; done
    ;;
mariadb)
    for word; do case $word in --socket=*) cd "$(dirname "${word#*=}")" || exit 1 ;; esac; done
    [ -e data/started ] || exit 1
    if [ -e data/refuses ]; then
        echo "ERROR 1045 (28000): Access denied for user 'root'@'localhost' (using password: NO)"
        exit 1
    fi
    case $word in
    *"SET GLOBAL"*)
        echo "$word" | tr ';' '\n' | sed -n 's/^SET GLOBAL wsrep_provider_\(options = \)\?//p' >>data/told
        exit 0
        ;;
    *"SHOW GLOBAL VARIABLES"*)
        printf 'wsrep_provider_options\tevs.auto_evict = 0; evs.join_retrans_period = PT2S; pc.weight = 1\n'
        [ ! -e data/plugin ] || printf 'wsrep_provider_evs_join_retrans_period\t2.000000\n'
        exit 0
        ;;
    *wsrep_cluster_weight*)
        printf '%s\t%s\n' wsrep_cluster_status Primary wsrep_cluster_size 3 wsrep_cluster_weight 3
        exit 0
        ;;
    *wsrep_cluster_members*)
        printf '0b-2\tnode2\n'
        grep -qs "evict.*0c-3" data/told || printf '0c-3\tnode3\n'
        exit 0
        ;;
    esac
    printf '%s\t%s\n' wsrep_cluster_status Primary wsrep_ready ON wsrep_local_state_comment Synced
    ;;
esac
