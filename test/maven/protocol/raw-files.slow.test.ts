/** What scripts for a raw repository of Nexus 3 get. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { type Actor, startCompany } from '../../node/access/fixture.ts'
import { hex } from './client.ts'

const API = '/service/rest/v1'

const SETUP = 'tools/cli/2.0/setup.zip'
/** This path happens to fit Maven's layout. */
const LIKE_MAVEN = 'tools/cli/1.0/cli-1.0.zip'
const README = 'README.txt'

let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor

beforeAll(async () => {
  company = await startCompany()
  admin = company.admin
  for (const name of ['files', 'uploads', 'many']) {
    await admin.ok(`repo add ${name} --type hosted --no-public`)
  }
  for (const path of [SETUP, LIKE_MAVEN, README]) await admin.send('PUT', `files/${path}`, path)
  await vi.waitUntil(async () => (await pathsFor('format=raw')).length === 3, 60_000)
})
afterAll(() => company.server.stop())

function upload(directory: string, files: Record<string, string>, by = admin, more = {}) {
  const form = new FormData()
  for (const [index, [filename, text]] of Object.entries(files).entries()) {
    form.set(`raw.asset${index + 1}`, new Blob([text]), 'ignored')
    form.set(`raw.asset${index + 1}.filename`, filename)
  }
  for (const [name, value] of Object.entries({ 'raw.directory': directory, ...more })) {
    form.set(name, value)
  }
  return by.send('POST', `${API}/components?repository=uploads`, form)
}

/** Follows the continuation tokens. */
async function itemsAt(target: string, by = admin) {
  const items = []
  for (let token = ''; token !== null;) {
    const { status, text } = await by.get(`${API}/${target}&continuationToken=${token}`)
    expect(status, text).toBe(200)
    const page = JSON.parse(text)
    items.push(...page.items)
    token = page.continuationToken
  }
  return items
}

const pathsFor = async (query: string, by = admin) =>
  (await itemsAt(`search/assets?${query}`, by)).map(({ path }) => path)

test('a form stores its files below its directory', async () => {
  const files = { 'a.zip.sha1': hex('sha1', 'A'), 'a.zip': 'A', 'doc/b.txt': 'B' }
  expect((await upload('/app//1.0/', files)).status).toBe(204)
  expect((await admin.get('uploads/app/1.0/a.zip')).text).toBe('A')
  expect((await admin.get('uploads/app/1.0/doc/b.txt')).text).toBe('B')
  expect((await upload('/', { 'top.txt': 'top' })).status).toBe(204)
  expect(await pathsFor('repository=uploads&name=top.txt')).toEqual(['top.txt'])
})

test.each([
  ['no directory', '', { 'b.txt': 'B' }, {}, 'raw.directory is missing'],
  ['no file name', 'bad', { '': 'B' }, {}, 'raw.asset2.filename is missing'],
  ['a path that leaves its directory', 'bad', { '../b.txt': 'B' }, {}, 'raw.asset2'],
  ['a path twice', 'bad', { '/a.txt': 'B' }, {}, 'the same path'],
  ['a wrong checksum', 'bad', { 'x/b': 'B', 'x/b.sha1': hex('sha1', 'C') }, {}, 'Nothing was'],
  ['fields of Maven', 'bad', {}, { 'maven2.version': '1' }, 'both maven2 and raw'],
])('a form with %s stores nothing', async (_, directory, files, more, message) => {
  const { text } = await upload(directory, { 'a.txt': 'A', ...files }, admin, more)
  expect(text).toContain(message)
  expect(await admin.status('uploads/bad/a.txt')).toBe(404)
})

test('a form needs the permission for each of its directories', async () => {
  const limited = await admin.createToken('shop --role deploy --group com.shop')
  expect((await upload('com', { 'shop/a.txt': 'A', 'bank/b.txt': 'B' }, limited)).status).toBe(403)
  expect(await admin.status('uploads/com/shop/a.txt')).toBe(404)
})

test.each([
  [`name=${SETUP}`, [SETUP]],
  [`name=/${SETUP}`, [SETUP]],
  [`name=${LIKE_MAVEN}`, [LIKE_MAVEN]],
  ['name=tools/*', [LIKE_MAVEN, SETUP]],
  ['name=*.zip', [LIKE_MAVEN, SETUP]],
  ['group=/tools/cli/2.0', [SETUP]],
  ['group=/tools/cli/1.0', [LIKE_MAVEN]],
  ['group=/tools*', [LIKE_MAVEN, SETUP]],
  ['group=/', [README]],
  ['q=setup', [SETUP]],
  [`sha1=${hex('sha1', SETUP)}`, [SETUP]],
  ['format=raw', [README, LIKE_MAVEN, SETUP]],
  ['format=raw&sort=name&direction=desc', [SETUP, LIKE_MAVEN, README]],
  ['', [LIKE_MAVEN, README, SETUP]],
  ['format=maven2', [LIKE_MAVEN]],
  ['maven.extension=zip', [LIKE_MAVEN]],
  ['name=tools/cli/3.0/setup.zip', []],
])('the search %j finds %j', async (query, paths) => {
  expect(await pathsFor(`repository=files&${query}`)).toEqual(paths)
})

test('a repository with a version policy shows its other files only to a search by path', async () => {
  await admin.send('PUT', 'releases/site/index.html', 'site')
  expect(await pathsFor('repository=releases')).toEqual([])
  await expect.poll(() => pathsFor('repository=releases&group=/site')).toEqual(['site/index.html'])
})

test('a search hides the files that its sender may not read', async () => {
  const other = await admin.createToken('other --role read --repository snapshots')
  expect(await pathsFor('format=raw', other)).toEqual([])
  expect(await pathsFor(`name=${SETUP}`, other)).toEqual([])
})

test('a download redirects to the only match, or with sort to the first', async () => {
  const download = (query) => admin.get(`${API}/search/assets/download?${query}`)
  const locationFor = async (query) => (await download(query)).headers.get('location')
  expect(await locationFor(`name=${SETUP}`)).toContain(`/repository/files/${SETUP}`)
  expect((await download('repository=files&name=tools/*')).status).toBe(400)
  expect(await locationFor('repository=files&name=tools/*&sort=name&direction=desc')).toContain(
    SETUP,
  )
})

test('pages return each version and each file once', async () => {
  const versions = Array.from({ length: 50 }, (_, index) => `org/lib/${index}/lib-${index}.jar`)
  const logs = Array.from({ length: 120 }, (_, index) => `logs/${index % 2}/${index}.log`)
  const all = [...versions, ...logs].sort()
  await Promise.all(all.map((path) => admin.send('PUT', `many/${path}`, path)))
  await expect.poll(async () => (await pathsFor('repository=many')).sort()).toEqual(all)
  expect(await pathsFor('repository=many&format=raw&sort=name')).toEqual(all)
  expect(await pathsFor('repository=many&format=raw&sort=name&direction=desc')).toEqual(
    all.toReversed(),
  )
})

test('a raw component is read and deleted by its id', async () => {
  await upload('old', { 'a.txt': 'A', 'b.txt': 'B' })
  const [found] = await itemsAt('search?repository=uploads&name=old/a.txt')
  expect(found).toMatchObject({ format: 'raw', group: '/old', name: 'old/a.txt', version: null })
  const read = await admin.get(`${API}/components/${found.id}`)
  expect(JSON.parse(read.text).assets).toMatchObject([{ path: '/old/a.txt' }])
  expect((await admin.send('DELETE', `${API}/components/${found.id}`)).status).toBe(204)
  await expect.poll(() => pathsFor('repository=uploads&group=/old')).toEqual(['old/b.txt'])
})
