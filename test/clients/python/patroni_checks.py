"""Two members of a Patroni cluster, without databases, on a server that has authentication on."""
import time

from checks import HOST, PATIENCE, PORT, equal, run
from patroni.dcs import get_dcs


def member(name):
    store = {'hosts': [f'{HOST}:{PORT}'], 'username': 'root', 'password': 'root-password'}
    return get_dcs({'scope': 'pg', 'name': name, 'ttl': 300, 'loop_wait': 10, 'retry_timeout': PATIENCE, 'etcd3': store})


def sees(dcs, read, expected):
    """Patroni reads from a cache that a watch fills, which wakes it for some keys only."""
    deadline = time.monotonic() + PATIENCE
    while read(dcs.get_cluster()) != expected and time.monotonic() < deadline:
        dcs.watch(None, 0.02)
    equal(read(dcs.get_cluster()), expected)


def leader(cluster):
    return cluster.leader and cluster.leader.name


def members():
    for dcs in a, b:
        assert dcs.touch_member({'state': 'running'})
    sees(b, lambda cluster: sorted(one.name for one in cluster.members), ['a', 'b'])


def bootstrap():
    assert a.initialize(sysid='1')
    assert not b.initialize(sysid='2')
    sees(b, lambda cluster: cluster.initialize, '1')


def config():
    assert a.set_config_value('{"ttl":300}')
    sees(b, lambda cluster: cluster.config and cluster.config.data, {'ttl': 300})
    version = b.get_cluster().config[0]
    assert b.set_config_value('{"ttl":301}', version)
    assert not a.set_config_value('{"ttl":302}', version)


def election():
    assert a.attempt_to_acquire_leader()
    assert not b.attempt_to_acquire_leader()
    sees(b, leader, 'a')
    equal(a._client.lease_keepalive(a._lease), '300')


def failover():
    a._client.call_rpc('/lease/revoke', {'ID': a._lease})
    sees(b, leader, None)
    assert b.attempt_to_acquire_leader()
    sees(a, leader, 'b')
    equal(a._client.lease_keepalive(a._lease), None)
    assert not a.attempt_to_acquire_leader()


def removal():
    assert b.delete_cluster()
    sees(a, lambda cluster: (leader(cluster), cluster.initialize), (None, None))


a, b = member('a'), member('b')
run(members, bootstrap, config, election, failover, removal)
