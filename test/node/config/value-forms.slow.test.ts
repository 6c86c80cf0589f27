/** Each form of a value, against every key of aether.toml. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import * as z from 'zod'
import { findUnexpanded } from '../../../src/base/unexpanded.ts'
import { ArtifactSection, RepositorySchema } from '../../../src/maven/repositories/settings.ts'
import { Settings } from '../../../src/node/config/config.ts'
import { schemaOfSettings } from '../../../src/slice/service/index.ts'
import { bundledDescriptor } from '../../support/fixture/descriptor.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

/** The keys with their schemas, from all tables in `schema`. */
function keysOf(schema, name: string) {
  const { type, shape, innerType, options, in: first } = schema._zod.def
  if (type === 'object') {
    return Object.entries(shape).flatMap(([key, each]) => keysOf(each, `${name}.${key}`))
  }
  const inner = [innerType, first, ...(options ?? [])]
    .flatMap((each) => (each === undefined ? [] : keysOf(each, name)))
    .filter((key) => key.name !== name)
  return inner.length > 0 ? inner : [{ name, schema }]
}

function keysOfService(folder: string) {
  const { settings, blueprintSettings } = bundledDescriptor(folder)
  return [settings, blueprintSettings].flatMap((each) => keysOf(schemaOfSettings(each), folder))
}

const KEYS = [
  ...keysOf(Settings, 'node'),
  ...keysOf(ArtifactSection, 'artifacts'),
  ...keysOf(RepositorySchema, 'repository'),
  ...['routing', 'cache', 'messaging', 'files'].flatMap(keysOfService),
].map(({ name, schema }) => ({ name, read: (value: unknown) => z.safeParse(schema, value).data }))

const GiB = 1_024 ** 3

/** A key is of a type if it reads any of the forms as the meaning. Then it has to read all so. */
const TYPES = [
  { type: 'switch', meaning: true, forms: [true, 'true', 'TRUE'], example: 'node.anonymousRead' },
  { type: 'integer', meaning: 500, forms: [500, '500'], example: 'node.idleSeconds' },
  {
    type: 'size',
    meaning: GiB,
    forms: ['1GB', '1 gb', '1G', '1Gi', '1GiB', '1024MB', '1.0GB'],
    example: 'repository.quota',
  },
  {
    type: 'duration',
    meaning: 86_400_000,
    forms: ['1d', '1 D', '24h', '1440m', '1440min', '86400s'],
    example: 'node.backup.every',
  },
]

test.each(TYPES)('every key that takes a $type takes all its forms', (each) => {
  const { meaning, forms, example } = each
  const keys = KEYS.filter(({ read }) => forms.some((form) => read(form) === meaning))
    // These are checked later, and take anything here.
    .filter(({ read }) => read({}) === undefined)
  expect(keys.map(({ name }) => name)).toContain(example)
  const failing = keys.flatMap(({ name, read }) =>
    forms.filter((form) => read(form) !== meaning).map((form) => `${name} = ${form}`),
  )
  expect(failing).toEqual([])
})

test('every key that counts bytes takes a unit, and a bare number as well', () => {
  const sizes = KEYS.filter(
    ({ name, read }) => /bytes|size$|quota|memory/i.test(name) || read('1GB') === GiB,
  )
  expect(sizes.length).toBeGreaterThan(8)
  const forms = ['1GB', GiB, String(GiB)]
  const failing = sizes.filter(({ read }) => forms.some((form) => read(form) !== GiB))
  expect(failing.map(({ name }) => name)).toEqual([])
})

test('no key takes a size for a time, a time for a size, or a mere number of either', () => {
  const numeric = (value: unknown) => typeof value === 'number'
  const failing = KEYS.filter(
    ({ read }) =>
      (numeric(read('2GB')) && read('2GB') !== 2 * GiB) ||
      (numeric(read('2h')) && read('2h') !== 7_200_000),
  )
  expect(failing.map(({ name }) => name)).toEqual([])
})

test('a list of one without brackets is that list, or is refused', () => {
  const lists = ['com.acme', 'a=b', '10.0.0.1', 'malicious', 'g:a:1', 401].flatMap((member) =>
    KEYS.filter(({ read }) => Array.isArray(read([member])) && read({}) === undefined).map(
      ({ name, read }) => ({ name, bare: read(member), list: read([member]) }),
    ),
  )
  expect(lists.length).toBeGreaterThan(10)
  for (const { name, bare, list } of lists) expect(bare ?? list, name).toEqual(list)
})

test.each([`\${NAME}`, `/etc/\${NAME}/a`, `\${NAME:-a}`, '$HOME/a', '~/a'])(
  'every key refuses %s, or warns of it',
  (text) => {
    const silent = KEYS.filter(({ name, read }) =>
      [text, [text]].some(
        (value) => read(value) !== undefined && findUnexpanded({ [name]: value }).length === 0,
      ),
    )
    expect(silent.map(({ name }) => name)).toEqual([])
  },
)

test.each(['pa$$word', 'cost$US', '(member={dn})', '~ann', `\${jndi`])(
  '%s is plain text',
  (text) => {
    expect(findUnexpanded({ key: text })).toEqual([])
  },
)

test('a node starts with sizes from its file and from a variable, and warns of a variable', async () => {
  const cwd = temporaryDirectory()
  const toml = `cache_bytes_max = "128MB"\n[mirror]\nsigning_key = "\${KEY_FILE}"`
  writeFileSync(join(cwd, 'aether.toml'), toml)
  const server = await startServer({ cwd, env: { AETHER_UPLOAD_BYTES_MAX: '1KB' } })
  const put = (bytes: number) =>
    fetch(`${server.url}/repository/releases/${bytes}.txt`, {
      method: 'PUT',
      body: 'a'.repeat(bytes),
    })
  expect([(await put(1_024)).status, (await put(1_025)).status]).toEqual([201, 413])
  await server.stop()
  expect(server.output.stdout + server.output.stderr).toContain(
    'aether.toml:3: signing_key is used literally',
  )
})
