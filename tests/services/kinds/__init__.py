"""The services: how each is prepared, written to, looked at."""

from kinds.balancer import Balancer
from kinds.cinder import CinderVolume
from kinds.galera import Galera, GaleraOwn
from kinds.mariadb import MariaDb
from kinds.plain import HaProxy, Memcached, Vip
from kinds.postgresql import PostgreSql
from kinds.rabbitmq import RabbitMq, RabbitMqOwn
from kinds.redis import Redis

KINDS = (
    Redis, MariaDb, PostgreSql, Galera, GaleraOwn, Balancer, Vip, HaProxy, Memcached,
    RabbitMq, RabbitMqOwn, CinderVolume,
)
ALL = {kind.name: kind for kind in KINDS}
