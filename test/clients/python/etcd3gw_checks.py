"""OpenStack's etcd3gw, which speaks to the JSON gateway, on a server that has authentication on."""
from checks import HOST, PATIENCE, PORT, equal, run
from etcd3gw.client import Etcd3Client


def login():
    answer = client.post(client.get_url('/auth/authenticate'), json={'name': 'root', 'password': 'root-password'})
    client.session.headers['Grpc-Metadata-Token'] = answer['token']


def keys():
    assert client.create('k/a', '1')
    assert not client.create('k/a', '2')
    assert client.replace('k/a', '1', '3')
    equal([value for value, _ in client.get_prefix('k/')], [b'3'])
    assert client.delete('k/a')


def watch():
    events, _ = client.watch('w', start_revision=1)
    for value in b'1', b'2':
        client.put('w', value)
        equal(next(events)['kv']['value'], value)


def lease():
    held = client.lease(300)
    client.put('l', '1', lease=held)
    equal((held.keys(), held.refresh()), ([b'l'], 300))
    held.revoke()
    equal(client.get('l'), [])


def lock():
    first, second = client.lock('door', ttl=300), client.lock('door', ttl=300)
    assert first.acquire()
    assert not second.acquire()
    assert first.release()
    assert second.acquire()


def cluster():
    member, = client.members()
    equal(client.status()['leader'], member['ID'])
    assert member['peerURLs'][0].startswith('http://')


client = Etcd3Client(HOST, PORT, timeout=PATIENCE, api_path='/v3/')
run(login, keys, watch, lease, lock, cluster)
