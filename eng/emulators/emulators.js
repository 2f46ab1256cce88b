// Serves a Kinesis and a DynamoDB emulator on loopback, in one process, until it is ended or, with --supervised, until
// its standard input ends. Once both serve, it prints one line: "ready kinesis=PORT dynamodb=PORT".
//   node emulators.js [--kinesis-port N] [--dynamodb-port N] [--shard-limit N] [--supervised]
const { shardIxToHex, resolveShardId } = require('kinesalite/db')

// Puts something around an action of kinesalite, before that loads them.
const mend = (name, around) => {
  const path = require.resolve(`kinesalite/actions/${name}`)
  const action = require(path)
  require.cache[path].exports = (store, data, done) => around(action, store, data, done)
}

// Each read decodes the description of all shards of its stream. Here that is kept until one is written.
let descriptions
const keeping = store => {
  if (!descriptions) {
    descriptions = new Map()
    for (const event of ['put', 'del']) store.metaDb.on(event, () => descriptions.clear())
  }
  const getStream = (name, done) => {
    if (!descriptions.has(name)) {
      descriptions.set(name, new Promise(resolve => store.getStream(name, (...answer) => resolve(answer))))
    }
    descriptions.get(name).then(answer => done(...answer))
  }
  return { ...store, getStream }
}
mend('getRecords', (action, store, data, done) => action(keeping(store), data, done))

// A time behind a shard's last record is never answered. The service answers it as LATEST.
mend('getShardIterator', (action, store, data, done) => {
  const isPast = data.ShardIteratorType === 'AT_TIMESTAMP' && (data.Timestamp ?? Infinity) * 1000 <= Date.now()
  if (!isPast) return action(store, data, done)
  action(store, { ...data, ShardIteratorType: 'LATEST' }, (failure, latest) => {
    if (failure) return done(failure)
    const { shardIx } = resolveShardId(data.ShardId)
    let hasLater = false
    store.getStreamDb(data.StreamName)
      .createValueStream({ gt: shardIxToHex(shardIx), lt: shardIxToHex(shardIx + 1), reverse: true, limit: 1 })
      .on('data', record => { hasLater = record.ApproximateArrivalTimestamp >= data.Timestamp })
      .on('error', done)
      .on('end', () => hasLater ? action(store, data, done) : done(null, latest))
  })
})

const kinesalite = require('kinesalite')
const dynalite = require('dynalite')

const value = (name, standard) => {
  const at = process.argv.indexOf(name)
  return at < 0 ? standard : Number(process.argv[at + 1])
}

// Node accepts one connection in a turn of its loop, and serves all requests that have come in the same turn: under load
// new connections wait for seconds, their clients give up and connect again, and what they gave up is still carried out.
// Here a turn begins one request, and none whose client has gone.
const inTurns = server => {
  const [serve] = server.listeners('request')
  const waiting = []
  const next = () => {
    const [request, response] = waiting.shift()
    if (waiting.length > 0) setImmediate(next)
    if (!request.destroyed) serve(request, response)
  }
  return server.removeAllListeners('request').on('request', (...call) => {
    if (waiting.push(call) === 1) setImmediate(next)
  })
}

const listen = (server, port) => new Promise((resolve, reject) => {
  server.once('error', reject)
  server.listen(port, '127.0.0.1', () => resolve(server.address().port))
})

const main = async () => {
  const kinesis = kinesalite({
    shardLimit: value('--shard-limit', 10000), createStreamMs: 50, deleteStreamMs: 50, updateStreamMs: 50,
  })
  const dynamodb = dynalite({ createTableMs: 0, deleteTableMs: 0, updateTableMs: 0 })
  const kinesisPort = await listen(inTurns(kinesis), value('--kinesis-port', 0))
  const dynamodbPort = await listen(inTurns(dynamodb), value('--dynamodb-port', 0))
  console.log(`ready kinesis=${kinesisPort} dynamodb=${dynamodbPort}`)
}

if (process.argv.includes('--supervised')) {
  process.stdin.on('end', () => process.exit(0))
  process.stdin.resume()
}
main().catch(failure => {
  console.error(failure.message)
  process.exit(failure.code === 'EADDRINUSE' ? 5 : 1)
})
