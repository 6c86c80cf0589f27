import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Publisher } from '../../../cli/commands/mirror/sides.ts'
import { fileOf, openTestNode } from './fixture.ts'
import { affected, exportOf, LOG4J, LOG4SHELL, record } from './osv.ts'

let node: Awaited<ReturnType<typeof openTestNode>>
let central: Publisher
let added: object

beforeAll(async () => {
  node = await openTestNode()
  central = await Publisher.start()
  added = await node.json(
    'repo',
    'add',
    'central',
    '--url',
    central.upstream.url,
    '--refuse',
    'low',
  )
  await node.json('repo', 'set', 'central', '--refuse', '')
})

afterAll(() => Promise.all([node.close(), central.upstream.close()]))

const others = (count) =>
  Array.from({ length: count }, (_, at) => record(`X-${at}`, 'LOW', [affected(`g:a${at}`)]))

const status = async () => (await node.json('advisories', 'status')).advisories

describe('an update', () => {
  test('replaces the whole set, and says how old it is and whose data it has', async () => {
    await node.load(...others(3))
    const withoutMaven = record('N-1', 'LOW', [{ package: { ecosystem: 'npm', name: 'a' } }])
    const file = await exportOf([
      `\ufeff${JSON.stringify(LOG4SHELL)}`,
      ...others(1),
      withoutMaven,
      '{',
    ])
    const updated = await node.run('advisories', 'update', node.write('osv.zip', file))
    expect(updated.stdout).toMatch(
      /previous count: 3\.\n2 advisories from osv.zip, last checked \d+ s ago/,
    )
    expect(updated.stderr).toMatch(/skipped 1 file not in OSV format/)
    expect((await node.run('advisories', 'status')).stdout).toMatch(/GitHub Advisory.*CC BY 4.0/)
    const shown = await node.send('GET', '/api/v1/services/artifact-repo/advisory?name=X-2')
    expect(shown.status).toBe(404)
    const { entries } = await node.json('audit', '--subject', 'osv.zip')
    expect(entries).toMatchObject([{ by: 'admin', action: 'update', subject: 'advisories' }])
    expect((await node.send('GET', '/metrics')).text).toMatch(/^aether_advisories_age_seconds \d/m)
  })

  test('names each file and severity that it cannot read', async () => {
    const lowercase = { ...affected('g:a'), package: { ecosystem: 'maven', name: 'g:a' } }
    const file = await exportOf([
      '{',
      record('S-1', 'HIGH', [{ ...affected('g:a'), versions: [1] }]),
      record('S-2', 'IMPORTANT', [affected('g:a')]),
      record('S-3', undefined, [affected('g:a')], { severity: [{ score: 'CVSS:3.1/AV:N' }] }),
      record('S-4', ' ＨＩＧＨ. ', [lowercase]),
      record('S-5', undefined, [affected('g:a')]),
    ])
    const { stderr } = await node.run('advisories', 'update', node.write('a.zip', file), '--force')
    expect(stderr.match(/(?<=warning: ).*/gm)).toEqual([
      '0.json was skipped: it is not JSON, or too large',
      'S-1.json was skipped: its field affected.0.versions.0 is missing or invalid',
      'S-2.json counts as unrated: cannot read the severity "IMPORTANT"',
      'S-3.json counts as unrated: cannot read the severity "CVSS:3.1/AV:N"',
      'skipped 2 files not in OSV format',
    ])
    const shown = await node.send('GET', '/api/v1/services/artifact-repo/advisory?name=S-4')
    expect(shown.text).toContain('"severity":"high"')
  })

  test.each([
    ['cut off', async (zip) => zip.subarray(0, zip.length - 30), /truncated or is not a zip/],
    ['a page of HTML', async () => Buffer.from('<html>Sign in</html>'), /not a zip file/],
    ['empty', () => exportOf([]), /no Maven advisories/],
    ['of other files', () => exportOf(['{"a":1}']), /0.json was skipped: its field id is missing/],
    ['much smaller', () => exportOf(others(1)), /only 1 advisory.*--force/],
    [
      'changed in one byte',
      async (zip) => zip.fill('9', zip.indexOf('2.15.0'), zip.indexOf('2.15.0') + 1),
      /damaged/,
    ],
    [
      'damaged in its directory',
      async (zip) => zip.fill(0, zip.lastIndexOf('PK\x01\x02'), zip.lastIndexOf('PK\x01\x02') + 1),
      /list of files is damaged/,
    ],
  ])('keeps the previous set when the file is %s', async (_, spoil, why) => {
    const { advisories: before } = await node.load(...others(4))
    const file = await spoil(await exportOf([LOG4SHELL, ...others(5)], false))
    const { exitCode, stderr } = await node.run('advisories', 'update', node.write('bad.zip', file))
    expect(stderr).toMatch(why)
    expect(stderr).toMatch(/The previous advisories remain in use/)
    expect([exitCode, await status()]).toEqual([1, before])
  })

  test('from a URL asks only for news, and shows a failure until it is mended', async () => {
    const { upstream } = central
    const path = 'all.zip?key=secret'
    const url = `${upstream.url}/${path}`
    const body = await exportOf([LOG4SHELL, ...others(9)])
    const update = (...flags) => node.run('advisories', 'update', url, ...flags)
    onTestFinished(() => node.run('advisories', 'update', '--no-daily'))
    upstream.answer(path, { body, headers: { ETag: '"1"' } })
    expect((await update('--daily')).stdout).toMatch(/10 advisories from \S+\/\.{3},.*every day/s)

    upstream.answer(path, { status: 304 })
    expect((await update()).stdout).toMatch(/have not changed/)
    expect(upstream.requests.at(-1).headers['if-none-match']).toBe('"1"')

    upstream.answer(path, { body, fault: 'cut' })
    expect((await update()).stderr).toMatch(/It is truncated/)
    upstream.answer(path, { status: 404 })
    expect((await update()).stderr).toMatch(/status 404/)
    expect(await status()).toMatchObject({ records: 10, isDaily: true, failure: {} })
    expect(JSON.stringify([await status(), await node.json('audit')])).not.toMatch(/secret/)

    upstream.answer(path, { body })
    await update()
    expect((await status()).failure).toBeUndefined()
    const asked = upstream.requests.length
    await node.json('advisories', 'update', '--no-daily')
    expect([(await status()).isDaily, upstream.requests.length]).toEqual([false, asked])
  })
})

describe('a repository that refuses', () => {
  const OLD = `${LOG4J}:2.14.1`
  const get = (name, ending?, as?) =>
    node.send('GET', fileOf('public', name, ending), undefined, as)
  async function refuse(severities) {
    onTestFinished(() => node.json('repo', 'set', 'central', '--refuse', ''))
    await node.json('repo', 'set', 'central', '--refuse', severities)
  }

  beforeAll(() => {
    for (const name of [OLD, `${LOG4J}:2.15.0`, `${LOG4J}:2.13.0`, 'evil:lib:1', 'g:low:1']) {
      central.artifact(name)
    }
  })

  test('warns while there are no advisories', () => {
    expect(added).toMatchObject({ warnings: [expect.stringMatching(/no effect until advisories/)] })
  })

  test('keeps back jars but not POMs, and names the advisory and the fix', async () => {
    const low = record('X-1', 'HIGH', [affected('g:low', 'introduced 0')])
    await node.load(
      LOG4SHELL,
      low,
      record('MAL-1', undefined, [affected('evil:lib', 'introduced 0')]),
    )
    expect((await get(OLD)).status).toBe(200)
    await refuse('critical')
    const refused = await get(OLD)
    expect(refused).toMatchObject({
      status: 403,
      statusText: 'Blocked: CVE-2021-44228 (critical), fixed in 2.15.0',
    })
    expect((await node.send('GET', fileOf('central', OLD))).status).toBe(403)
    expect((await node.run('why', OLD)).stdout).toMatch(
      /'central' rejects .* because of CVE-2021-44228/,
    )
    expect((await get('evil:lib:1')).statusText).toMatch(/MAL-1 \(malicious\), no fixed version/)
    expect(central.upstream.requests.filter(({ path }) => path.startsWith('evil'))).toEqual([])
    const served = [await get(OLD, '.pom'), await get(`${LOG4J}:2.15.0`), await get('g:low:1')]
    expect(served.map((it) => it.status)).toEqual([200, 200, 200])

    await node.restart()
    await status()
    expect((await get(OLD)).status).toBe(403)
    await node.load({ ...LOG4SHELL, withdrawn: LOG4SHELL.modified }, low)
    expect((await get(OLD)).status).toBe(200)
  })

  test('also holds for a proxy whose upstream redirects there', async () => {
    await node.load(LOG4SHELL)
    await refuse('critical')
    const portal = await Publisher.start()
    onTestFinished(() => portal.upstream.close())
    const { jar } = central.artifact(OLD)
    for (const path of [jar, `${jar}.sha1`]) {
      const headers = { Location: `${central.upstream.url}/${path}` }
      portal.upstream.answer(path, { status: 303, headers })
    }
    await node.json('repo', 'add', 'portal', '--no-public', '--url', portal.upstream.url)
    onTestFinished(() => node.json('repo', 'remove', 'portal'))
    expect((await node.send('GET', fileOf('portal', OLD))).statusText).toContain('CVE-2021-44228')
    const why = async () => (await node.run('why', OLD, '--repository', 'portal')).stdout
    await expect.poll(why).toContain("'central' rejects")
  })

  test('also holds for a member that stands in for it', async () => {
    await node.load(LOG4SHELL)
    await refuse('critical')
    const mirror = await Publisher.start()
    onTestFinished(() => mirror.upstream.close())
    const name = `${LOG4J}:2.14.0`
    central.upstream.answer(mirror.artifact(name).jar, {
      status: 429,
      headers: { 'Retry-After': '60' },
    })
    onTestFinished(() => node.json('repo', 'reset', 'central'))
    await node.json('repo', 'add', 'mirror', '--url', mirror.upstream.url)
    onTestFinished(() => node.json('repo', 'remove', 'mirror'))
    expect((await get(name)).statusText).toContain('CVE-2021-44228')
    await expect
      .poll(async () => (await node.run('why', name)).stdout)
      .toContain("'central' rejects")
  })

  test('has a preview of whose builds it would break', async () => {
    await node.load(LOG4SHELL)
    const { token } = await node.json('token', 'create', 'team-a', '--role', 'read')
    await get(OLD, '.jar', token)
    await get(`${LOG4J}:2.13.0`, '.pom', token)
    const { stdout } = await node.run('repo', 'set', 'central', '--refuse', 'critical', '--dry-run')
    expect(stdout).toMatch(/log4j-core:2.14.1 +CVE-2021-44228 \(critical\) +2.15.0 .*team-a/)
    expect(stdout).toMatch(/would reject 1 version /)
    expect((await get(OLD)).status).toBe(200)
    const misspelt = await node.run('repo', 'set', 'central', '--refuse', 'critcal')
    expect(misspelt.stderr).toMatch(/must be one or more of malicious, critical/)
  })

  test('serves a library again while it is dismissed, which is audited and exported', async () => {
    await node.load(LOG4SHELL)
    await refuse('high')
    const dismiss = (artifact, ...more) =>
      node.run(
        'advisories',
        'dismiss',
        'cve-2021-44228',
        '--for',
        artifact,
        '--reason',
        'no JNDI',
        ...more,
      )
    expect((await dismiss(OLD, '--until', '2001-01-01')).stderr).toMatch(
      /not a valid expiry within/,
    )
    expect((await dismiss(`${LOG4J}:[2,3)`, '--until', '1d')).stderr).toMatch(/one version/)
    expect((await dismiss('com.acme:shopp', '--until', '1d')).stderr).toMatch(
      /not found in the advisory or in any repository/,
    )
    expect((await get(OLD)).status).toBe(403)
    await dismiss(OLD, '--until', '30d', '--justification', 'inline_mitigations_already_exist')
    expect([(await get(OLD)).status, (await get(`${LOG4J}:2.13.0`)).status]).toEqual([200, 403])

    expect((await node.json('advisories', 'vex')).statements).toMatchObject([
      { products: [{ '@id': 'pkg:maven/com.acme/shopp' }], status: 'affected' },
      {
        vulnerability: { name: 'CVE-2021-44228', aliases: ['GHSA-jfh8-c2jp-5v3q'] },
        products: [{ '@id': 'pkg:maven/org.apache.logging.log4j/log4j-core@2.14.1' }],
        status: 'not_affected',
        justification: 'inline_mitigations_already_exist',
        impact_statement: 'no JNDI',
      },
    ])
    await node.json('advisories', 'undismiss', 'GHSA-jfh8-c2jp-5v3q', '--for', OLD)
    expect((await get(OLD)).status).toBe(403)
    const { entries } = await node.json('audit', '--subject', `CVE-2021-44228 for ${OLD}`)
    expect(entries).toMatchObject([
      { action: 'undismiss' },
      { action: 'dismiss', by: 'admin', detail: expect.stringMatching(/^no JNDI \(until /) },
    ])
  })
})
