import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { readConfig } from '../../../src/node/config/config.ts'
import { awaitsEnrollment } from '../../../src/node/joining/await-enrollment.ts'

const directory = mkdtempSync(join(tmpdir(), 'aether-cluster-config-'))
afterAll(() => rmSync(directory, { recursive: true }))
const secret = 's'.repeat(32)
writeFileSync(join(directory, 'good.secret'), `${secret} \r\n`)
writeFileSync(join(directory, 'short.secret'), `${'s'.repeat(31)}${' '.repeat(40)}\n`)

const PEERS = '[cluster.peers]\nn1 = "10.0.0.1:8090"\nn2 = "[fd00::2]:8090"\nn3 = "host-3:8090"'

/** The configuration with `[cluster]` of these lines and of these peers. */
function read(lines: readonly string[], peers = PEERS) {
  const path = join(directory, 'test.toml')
  writeFileSync(path, ['[cluster]', ...lines, peers].join('\n'))
  return readConfig({ config: path }, {})
}

const FOUNDER = ['id = "n1"', 'secret_file = "good.secret"']

test('without the section a node is alone', () => {
  expect(readConfig({}, {})).toMatchObject({ ok: true, value: { cluster: undefined } })
})

test.each([
  [[], true],
  [['auto_join = true'], false],
])(
  'an empty node that lists only itself, with %j, waits for a command: %s',
  async (lines, waits) => {
    const { value } = read([...FOUNDER, ...lines], '[cluster.peers]\nn1 = "10.0.0.1:8090"')
    expect(await awaitsEnrollment({ ...value, data: join(directory, 'unmounted') })).toBe(waits)
  },
)

test('a founder listens where its peers reach it, unless told otherwise', () => {
  const config = read(FOUNDER)
  expect(config).toMatchObject({
    ok: true,
    value: {
      cluster: {
        name: 'aether',
        id: 'n1',
        join: false,
        listen: '10.0.0.1:8090',
        address: '10.0.0.1:8090',
        zone: undefined,
        tls: undefined,
      },
    },
  })
  expect(config.ok && [...(config.value.cluster?.peers ?? [])]).toEqual([
    ['n1', '10.0.0.1:8090'],
    ['n2', '[fd00::2]:8090'],
    ['n3', 'host-3:8090'],
  ])
  expect(read([...FOUNDER, 'listen = "0.0.0.0:9000"'])).toMatchObject({
    value: { cluster: { listen: '0.0.0.0:9000', address: '10.0.0.1:8090' } },
  })
})

test.each([
  [0o600, false],
  [0o604, true],
  [0o640, process.getuid?.() !== 0],
  [0o644, true],
])('a secret with the mode %o is noticed if other users may read it', (mode, isOpen) => {
  const file = join(directory, 'good.secret')
  chmodSync(file, mode)
  const openSecretFile = isOpen ? file : undefined
  expect(read(FOUNDER)).toMatchObject({ ok: true, value: { cluster: { openSecretFile } } })
})

test('a node may say where it is', () => {
  expect(read([...FOUNDER, 'zone = "rack-1"'])).toMatchObject({
    value: { cluster: { zone: 'rack-1' } },
  })
  expect(read([...FOUNDER, 'zone = ""'])).toMatchObject({ ok: false })
})

test('a secret is what its file has without the white space at the end', () => {
  const config = read(FOUNDER)
  const found = config.ok && config.value.cluster?.secret
  expect(found && Buffer.from(found).toString()).toBe(secret)
})

test('a node that joins need not be among the peers', () => {
  const joiner = ['id = "n4"', 'join = true', 'secret_file = "good.secret"']
  expect(read(joiner)).toMatchObject({
    value: { cluster: { join: true, listen: '127.0.0.1:8090', address: '127.0.0.1:8090' } },
  })
  expect(read([...joiner, 'listen = "10.0.0.4:8090"'])).toMatchObject({
    value: { cluster: { address: '10.0.0.4:8090' } },
  })
})

test.each([
  [['id = "n9"', 'secret_file = "good.secret"'], PEERS, 'join = true'],
  [
    ['id = "N1"', 'secret_file = "good.secret"'],
    PEERS,
    'cluster.id: must be at most 63 lowercase letters',
  ],
  [['id = "n1"'], PEERS, 'cluster.secret_file: '],
  [
    ['id = "n1"', 'secret_file = "short.secret"'],
    PEERS,
    'is 31 bytes long, but must be at least 32',
  ],
  [['id = "n1"', 'secret_file = "none.secret"'], PEERS, 'cluster.secret_file: ENOENT'],
  [[...FOUNDER, 'tls_key = "good.secret"'], PEERS, 'must be set together'],
  [[...FOUNDER, 'lissten = "10.0.0.1:8090"'], PEERS, 'unknown key lissten; valid keys in cluster'],
  [[...FOUNDER, 'listen = "10.0.0.1"'], PEERS, 'cluster.listen: must be host:port'],
  [FOUNDER, '[cluster.peers]\nn1 = "10.0.0.1:0"', 'cluster.peers.n1: must be host:port'],
  [FOUNDER, '[cluster.peers]\nn1 = "0.0.0.0:8090"', 'cannot reach 0.0.0.0:8090'],
  [[...FOUNDER, 'join = true', 'advertise = "0.0.0.0:8090"'], PEERS, 'cluster.advertise needs'],
  [FOUNDER, '[cluster.peers]\nn1 = "a:1"\nn2 = "a:1"', 'a duplicate address'],
  [FOUNDER, '[cluster.peers]\nn1 = "a:1"\nn_2 = "a:2"', 'cluster.peers.n_2: '],
  [
    FOUNDER,
    `[cluster.peers]\n${[1, 2, 3, 4, 5, 6].map((i) => `n${i} = "a:${i}"`).join('\n')}`,
    'at most 5',
  ],
  [
    ['id = "n4"', 'join = true', 'secret_file = "good.secret"'],
    '[cluster.peers]\nn4 = "a:4"',
    'lists no other node',
  ],
])('%j with %j is refused with what is wrong', (lines, peers, detail) => {
  expect(read(lines, peers)).toMatchObject({
    error: { kind: 'bad-config', detail: expect.stringContaining(detail) },
  })
})

test('a certificate that is for servers alone is refused, since each node is a client too', () => {
  const tls = (name: string) => {
    const file = (ending: string) =>
      join(import.meta.dirname, `../../support/fixture/tls/${name}${ending}`)
    const lines = [`tls_certificate = "${file('.pem')}"`, `tls_key = "${file('.key')}"`]
    return read([...FOUNDER, ...lines, `tls_authority = "${file('.pem')}"`])
  }
  expect(tls('node')).toMatchObject({ ok: true })
  expect(tls('server-only')).toMatchObject({
    error: {
      detail: expect.stringMatching(/server-only\.pem.*extendedKeyUsage = serverAuth, client/),
    },
  })
})

const VARIABLES = {
  AETHER_CLUSTER_ID: 'n2',
  AETHER_CLUSTER_SECRET_FILE: join(directory, 'good.secret'),
  AETHER_CLUSTER_PEERS: 'n1=n1.example:8090, n2=[fd00::2]:8090',
}

test('the whole section can come from variables, of which empty ones count as absent', () => {
  const more = { AETHER_CLUSTER_AUTO_JOIN: 'true', AETHER_CLUSTER_LISTEN: '' }
  const config = readConfig({}, { ...VARIABLES, ...more, AETHER_CLUSTER_ZONE: 'PHX_AD.1' })
  expect(config.value.cluster).toMatchObject({
    id: 'n2',
    autoJoin: true,
    listen: '[fd00::2]:8090',
    zone: 'phx-ad-1',
    peers: new Map([
      ['n1', 'n1.example:8090'],
      ['n2', '[fd00::2]:8090'],
    ]),
  })
})

test('a variable overrides its key of the section, and leaves the others', () => {
  const config = join(directory, 'shared.toml')
  writeFileSync(config, ['[cluster]', 'ID = "n1"', 'secret_file = "good.secret"', PEERS].join('\n'))
  expect(readConfig({ config }, { AETHER_CLUSTER_ID: 'n3' }).value.cluster).toMatchObject({
    id: 'n3',
    address: 'host-3:8090',
  })
})

test.each([
  [{ AETHER_CLUSTER_PEERS: 'n1:8090' }, 'AETHER_CLUSTER_PEERS: cluster.peers: must list each'],
  [{ AETHER_CLUSTER_PEERS: 'n2=a:1,n2=b:1' }, 'must list each node once'],
  [{ AETHER_CLUSTER_PEERS: 'n2=a' }, 'AETHER_CLUSTER_PEERS: cluster.peers.n2: must be host:port'],
  [{ AETHER_CLUSTER_JOIN: 'yes' }, 'AETHER_CLUSTER_JOIN: cluster.join: must be true or false'],
  [{ AETHER_CLUSTER_ZOEN: 'a' }, 'AETHER_CLUSTER_ZOEN: unknown key zoen'],
  [{ AETHER_CLUSTER_ID: '' }, 'AETHER_CLUSTER_*: cluster.id'],
  [{ AETHER_CLUSTER_ID: 'n3', AETHER_CLUSTER_AUTO_JOIN: 'true' }, 'must list all nodes'],
])('the variables %j are refused by name', (variables, detail) => {
  expect(readConfig({}, { ...VARIABLES, ...variables }).error.detail).toContain(detail)
})

test('with auto_join the peers may be more than can found a cluster together', () => {
  const peers = [1, 2, 3, 4, 5, 6, 7].map((at) => `n${at}=a:${at}`).join()
  const variables = { AETHER_CLUSTER_PEERS: peers, AETHER_CLUSTER_AUTO_JOIN: 'true' }
  expect(readConfig({}, { ...VARIABLES, ...variables }).value.cluster.peers.size).toBe(7)
})
