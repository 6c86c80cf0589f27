/** An application that confirms a note once it is in SQLite and in a persistent cache. */
export const NOTEBOOK = `
import { createServer } from 'node:http'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { DatabaseSync } from 'node:sqlite'

const { DATA_DIR, REDIS_URL, PORT } = process.env
const db = new DatabaseSync(DATA_DIR + '/notes.db')
db.exec('pragma journal_mode = wal; pragma wal_autocheckpoint = 50')
db.exec('create table if not exists notes (id text primary key, padding blob)')

async function redis(command) {
  const { port, password } = new URL(REDIS_URL)
  const socket = connect(port, '127.0.0.1')
  socket.write('auth default ' + password + '\\r\\nselect 1\\r\\n' + command + '\\r\\nquit\\r\\n')
  const lines = await Array.fromAsync(createInterface({ input: socket }))
  if (lines.some((line) => line.startsWith('-'))) throw new Error(lines.join())
  return lines.filter((line) => line.startsWith('note-'))
}

async function handle({ method }) {
  if (method === 'POST') {
    const id = 'note-' + crypto.randomUUID()
    db.prepare('insert into notes values (?, randomblob(4000))').run(id)
    await redis('rpush notes ' + id)
    return id
  }
  return JSON.stringify({
    directory: DATA_DIR,
    integrity: db.prepare('pragma integrity_check').get().integrity_check,
    rows: db.prepare('select id from notes').all().map(({ id }) => id),
    cached: await redis('lrange notes 0 -1'),
  })
}

createServer(async (request, response) => {
  response.end(await handle(request).catch((cause) => ((response.statusCode = 500), cause.message)))
}).listen(PORT, '127.0.0.1')
`
