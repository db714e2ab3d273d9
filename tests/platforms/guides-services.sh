# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154,SC2317,SC2329 # The variables and hooks belong to 'guides'.
# The cases of 'guides'. Each sets $page, follows it, defines these hooks and calls 'trial':
#   is_whole              succeeds if every instance runs and has joined the others
#   primary               prints the host whose loss needs a failover
#   write NUMBER          succeeds if the service acknowledges the number
#   read_all              prints the stored numbers; absent for a service without data
#   initialise            optional: creates what 'write' needs
#   recover_primary HOST  optional: the guide's procedure for a former primary
#   rejoin HOST           optional: waits until the service is whole

# address_trial RESOURCE ADDRESS
address_trial() {
    resource=$1 address=$2
    is_whole() { runs_on 1 "$resource"; }
    primary() { nodes_of "$resource"; }
    write() { on "$client" "ping -c 1 -W 1 $address"; }
    trial
}

case_vip() {
    page=services/vip
    create IPaddr2
    address_trial vip 10.10.0.100
}

case_rota_vip() {
    page=services/vip
    create 'create back'
    address_trial back 10.10.0.103
}

# No power is cut here: the failed check alone must move the address.
case_keepalived() {
    page=from-keepalived
    is_on_first() { [ "$(nodes_of vip)" = node1 ]; }
    has_left_first() { runs_on 1 vip && ! is_on_first; }
    on_all systemctl start haproxy || setup_failed "HAProxy did not start"
    create track_weight
    check "the address runs on the node with priority 101" within "$limit" is_on_first
    on node1 systemctl stop haproxy
    check "it leaves when the check fails" within 60 has_left_first
    on node1 systemctl start haproxy
    check "it returns when the check passes" within 60 is_on_first
}

# haproxy_trial AGENT ADDRESS-RESOURCE ADDRESS PROXY-RESOURCE INSTANCES
haproxy_trial() {
    page=services/haproxy resource=$2 address=$3 proxy=$4 instances=$5
    on_all 'printf "frontend test\n bind :80\n http-request return status 200\n" >>/etc/haproxy/haproxy.cfg'
    prepare "${hosts[*]}" disable
    create "$1"
    is_whole() { runs_on 1 "$resource" && runs_on "$instances" "$proxy"; }
    primary() { nodes_of "$resource"; }
    write() { on "$client" "curl -sfm 1 $address"; }
    trial
}

case_haproxy() { haproxy_trial systemd:haproxy haproxy-ip 10.10.0.105 haproxy 1; }

case_rota_haproxy() { haproxy_trial ocf:rota:haproxy proxy-ip 10.10.0.106 proxy-clone 3; }

case_memcached() {
    page=services/memcached
    prepare "${hosts[*]}" configure
    create systemd:memcached
    is_whole() { runs_on 3 memcached-clone; }
    primary() { echo node1; }
    write() {
        local host
        for host in "${hosts[@]}"; do
            on "$client" "curl -sm 1 telnet://$host:11211 <<<$'set k 0 0 1\r\nx\r\nquit\r'" | grep STORED || return
        done
    }
    trial
}

# redis_trial SERVER CREATE-COMMAND: the other commands are those for Redis.
redis_trial() {
    prepare "${hosts[*]}" configure "server=$1"
    check "the guide's commands are accepted" run_script node1 "$2"$'\n'"$(doc_block "$page" redis-ip | tail -n +2)"
    redis() { on "$client" "timeout 5 redis-cli --no-auth-warning -a CHANGE-ME -h 10.10.0.101" <<<"$1"; }
    is_whole() { runs_on 3 redis-clone && [ "$(redis 'INFO replication' | grep -c state=online)" = 2 ]; }
    primary() { nodes_of redis-ip; }
    write() { [ "$(redis "SADD numbers $1"$'\nWAIT 2 2000' | xargs)" = '1 2' ]; }
    read_all() { redis 'SMEMBERS numbers'; }
    trial
}

case_redis() {
    page=services/redis
    redis_trial redis "$(doc_block "$page" redis-ip | head -n 1)"
}

case_valkey() {
    page=services/redis
    redis_trial valkey "$(doc_block "$page" valkey-server)"
}

# Defines the hooks that use 'sql STATEMENT'.
use_mariadb_table() {
    initialise() { within 60 sql 'CREATE DATABASE IF NOT EXISTS d; CREATE TABLE IF NOT EXISTS d.t (i INT PRIMARY KEY)'; }
    write() { sql "INSERT INTO d.t VALUES ($1)"; }
    read_all() { sql 'SELECT i FROM d.t'; }
}

is_whole_or_failed() {
    is_idle && { is_whole || on "$client" "rota resource failcount show node=$1" | grep INFINITY; }
}

# rebuild_if_failed HOST COMMAND...: a former primary either rejoins, or fails permanently and needs the command.
rebuild_if_failed() {
    within "$limit" is_whole_or_failed "$1" && { is_whole || "${@:2}"; }
}

# cleanup HOST: the guide's command, for this host.
cleanup() { run_script "$client" "$(doc_block "$page" cleanup | sed "s/node=node./node=$1/")"; }

case_mariadb() {
    local replica
    page=services/mariadb-replication
    prepare "${hosts[*]}" configure
    prepare node1 primary
    prepare 'node2 node3' copy
    prepare node1 stop
    create ocf:heartbeat:mariadb
    sql() { on "$client" "timeout 5 mariadb -h 10.10.0.103 -u repl -pCHANGE-ME -N -e \"$1\""; }
    use_mariadb_table
    is_whole() { runs_on 3 mariadb-clone && sql "SHOW STATUS LIKE 'Rpl_semi_sync_master_clients'" | grep -w 2; }
    primary() { nodes_of mariadb-ip; }
    rebuild() { step "$1" copy primary=10.10.0.103 && cleanup "$1"; }
    recover_primary() { rebuild_if_failed "$1" rebuild "$1"; }
    trial

    # Without a write, the primary sends nothing that would reveal a dead connection.
    client=$(primary)
    replica=$(other_than "$client")
    : >"$LAB/switched"
    power_off "$replica" >/dev/null
    check "a replica of the idle primary is fenced and boots" within "$limit" has_rebooted "$replica"
    check "it rejoins" rejoin "$replica"
    check "no other host was fenced" only_was_fenced "$replica"
    check "the primary has not failed" not on "$client" "rota resource failcount show node=$client | grep mariadb"
    check "all acknowledged writes are stored" no_write_is_lost
}

galera_trial() {
    page=services/galera
    prepare "${hosts[*]}" configure
    create "$1"
    sql() { on "$client" "timeout 20 mariadb -N -e \"$1\""; }
    use_mariadb_table
    is_whole() { runs_on 3 galera-clone Promoted && sql "SHOW STATUS LIKE 'wsrep_cluster_size'" | grep -w 3; }
    primary() { echo node1; }
    trial
}

case_galera() { galera_trial ocf:heartbeat:galera; }

case_rota_galera() { galera_trial ocf:rota:galera; }

# postgresql_trial AGENT
postgresql_trial() {
    preamble=$(doc_step services/postgresql version)
    prepare "${hosts[*]}" configure
    on_all 'cd /etc/postgresql/*/main && echo "host postgres postgres 10.10.0.0/24 trust" >>pg_hba.conf'
    page=services/postgresql prepare node1 primary
    page=services/postgresql prepare "${hosts[*]:1}" copy
    page=services/postgresql prepare node1 stop
    create "$1"
    sql() { on "$client" "timeout 5 psql -h 10.10.0.104 -U postgres -Atc \"$1\""; }
    initialise() { within 60 sql 'CREATE TABLE IF NOT EXISTS t (i int PRIMARY KEY)'; }
    write() { sql "INSERT INTO t VALUES ($1)"; }
    read_all() { sql 'SELECT i FROM t'; }
    primary() { nodes_of pgsql-ip; }
    recover_primary() { rebuild_if_failed "$1" rebuild "$1"; }
    trial
}

# has_standbys COUNT SCORE-ATTRIBUTE: they stream, and the agent would promote them.
has_standbys() {
    [ "$(sql "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'")" = "$1" ] &&
        [ "$(on "$client" rota compat crm_mon -1A | grep -cE "$2\s*: [1-9]")" = $(($1 + 1)) ]
}

case_postgresql() {
    page=services/postgresql
    is_whole() { has_standbys 2 master-pgsqld; }
    rebuild() { within "$limit" step "$1" copy primary=10.10.0.104 && cleanup "$1"; }
    postgresql_trial pgsqlms
}

case_postgresql_pair() {
    page=services/postgresql-pair
    is_whole() { has_standbys 1 master-pgsql; }
    rebuild() { page=services/postgresql step "$1" copy primary=10.10.0.104 && step "$1" unlock && cleanup "$1"; }
    postgresql_trial ocf:heartbeat:pgsql
}

# amqp PYTHON: runs it with a channel that has publisher confirms.
amqp() {
    on "$client" "timeout 30 python3 -c \"
import pika
channel = pika.BlockingConnection().channel()
channel.confirm_delivery()
$1\""
}

# rabbitmq_trial AGENT CLONE [STEP]
rabbitmq_trial() {
    page=services/rabbitmq clone=$2 write_interval=2
    prepare "${hosts[*]}" configure
    prepare 'node2 node3' move-data
    [ -z "${3:-}" ] || prepare "${hosts[*]}" "$3"
    create "$1"
    is_whole() { runs_on 3 "$clone" && on "$client" timeout 60 rabbitmqctl await_online_nodes 3 --timeout 5; }
    primary() { echo node1; }
    # The first host leads the queue. RabbitMQ forgets a replica that is only seconds old.
    initialise() { amqp "channel.queue_declare('q', durable=True, arguments={'x-queue-type': 'quorum'})" && sleep 15; }
    write() { amqp "channel.basic_publish('', 'q', b'$1', mandatory=True)"; }
    # Messages that are not acknowledged return to the queue.
    read_all() {
        amqp "
count = channel.queue_declare('q', passive=True).method.message_count
for _, (_, _, body) in zip(range(count), channel.consume('q')): print(body.decode())
channel.connection.close()"
    }
    trial
}

case_rabbitmq_unit() { rabbitmq_trial systemd:rabbitmq-server rabbitmq-clone peers; }

case_rota_rabbitmq() { rabbitmq_trial ocf:rota:rabbitmq rabbitmq-clone; }
