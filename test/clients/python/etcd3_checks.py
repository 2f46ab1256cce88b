"""python-etcd3, which speaks gRPC, on a server that has authentication on."""
from checks import HOST, PATIENCE, PORT, equal, run
import etcd3


def keys():
    client.put('k/a', '1')
    equal(client.put('k/a', '2', prev_kv=True).prev_kv.value, b'1')
    client.put('k/b', '3')
    equal([value for value, _ in client.get_prefix('k/', sort_order='descend')], [b'3', b'2'])
    equal(client.delete_prefix('k/').deleted, 2)
    equal(client.get('k/a'), (None, None))


def txn():
    assert client.put_if_not_exists('t', '1')
    assert not client.replace('t', '0', '2')
    assert client.replace('t', '1', '2')
    equal(client.get('t')[0], b'2')


def watch():
    events, cancel = client.watch_prefix('w/')
    client.put('w/a', '1')
    client.delete('w/a')
    equal(next(events).value, b'1')
    equal(type(next(events)), etcd3.events.DeleteEvent)
    cancel()


def lease():
    held = client.lease(300)
    client.put('l', '1', lease=held)
    equal((held.granted_ttl, list(held.keys), held.refresh()[0].TTL), (300, [b'l'], 300))
    held.revoke()
    equal(client.get('l')[0], None)


def lock():
    with client.lock('door', ttl=300) as held:
        assert held.is_acquired()
    assert not held.is_acquired()


def cluster():
    status = client.status()
    assert tuple(int(part) for part in status.version.split('.')) >= (3, 4, 0)
    equal([member.id for member in client.members], [status.leader.id])
    assert status.leader.peer_urls[0].startswith('http://')
    equal(list(client.list_alarms()), [])


client = etcd3.client(HOST, PORT, user='root', password='root-password', timeout=PATIENCE)
# It sends its token twice, and gRPC refuses this way of it without TLS, whatever the server.
client.call_credentials = client.watcher._credentials = None
run(keys, txn, watch, lease, lock, cluster)
