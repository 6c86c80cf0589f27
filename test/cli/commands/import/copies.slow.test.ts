import { hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { pomOf, temporaryDirectory } from '../../fixture.ts'
import { Publisher, Side } from '../mirror/sides.ts'

let central: Publisher
let portal: Publisher
let side: Side

beforeAll(async () => {
  ;[central, portal] = [await Publisher.start(), await Publisher.start()]
  side = await Side.start()
  await side.json('repo', 'add', 'central', '--url', central.upstream.url)
  await side.json('repo', 'add', 'portal', '--url', portal.upstream.url, '--deny', 'com.secret')
})

afterAll(() => Promise.all([side.stop(), central.upstream.close(), portal.upstream.close()]))

type Files = Readonly<Record<string, string>>

function treeOf(files: Files): string {
  const root = temporaryDirectory()
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
  }
  return root
}

/** The POM and the jar of `group:name:version` by their names, as `Publisher` makes them. */
function filesOf(coordinates: string, jar = coordinates): Files {
  const [group = '', name = '', version = ''] = coordinates.split(':')
  const stem = `${name}-${version}`
  return { [`${stem}.pom`]: pomOf(group, name, version), [`${stem}.jar`]: jar }
}

function below(directoryOf: (content: string) => string, files: Files): Files {
  const entries = Object.entries(files)
  return Object.fromEntries(entries.map(([name, text]) => [`${directoryOf(text)}/${name}`, text]))
}

describe("Gradle's cache", () => {
  const FILES = '.gradle/caches/modules-2/files-2.1'
  const PUBLIC = ['--public-groups', 'org']
  const cached = (coordinates: string, files = filesOf(coordinates)) =>
    below((text) => {
      const sha1 = hash('sha1', text).replace(/^0+/, '')
      return `${FILES}/${coordinates.replaceAll(':', '/')}/${sha1}`
    }, files)

  test.each([0, 1, 3, 4, 5, 6, 7])(
    'is converted from %i directories below the home',
    async (depth) => {
      const coordinates = `org.deep${depth}:lib:1.0`
      const way = `${FILES}/${coordinates.replaceAll(':', '/')}`.split('/').slice(0, depth)
      const root = treeOf({ ...cached(coordinates), '.gradle/gradle.properties': 'password=1' })
      const { kind, repositories } = await side.json('import', join(root, ...way), ...PUBLIC)
      expect(kind).toBe("Gradle's cache")
      expect(repositories).toEqual({ central: expect.objectContaining({ files: 2 }) })
      expect(await side.get(`org/deep${depth}/lib/1.0/lib-1.0.jar`)).toBe(coordinates)
    },
  )

  test('gives files their published names, and skips those without one', async () => {
    const files = [
      { name: 'ui-release.aar', url: 'ui-1-jre.aar' },
      { name: 'ui-1-android.jar', url: '../1-android/ui-1-android.jar' },
    ]
    // Its SHA-1 begins with a zero.
    const aar = Array.from({ length: 99 }, (_, at) => `aar ${at}`).find((text) =>
      hash('sha1', text).startsWith('0'),
    )
    const root = treeOf({
      ...cached('org.named:ui:1-jre', {
        'ui-1-jre.module': JSON.stringify({ variants: [{}, { files }] }),
        'ui-release.aar': aar,
        'ui-1-android.jar': 'android',
      }),
      ...cached('org.named:ivy:1', { 'descriptor.xml': '', 'node-v20.tar.gz': 'node' }),
      ...cached('org.named:snap:1-SNAPSHOT'),
    })
    const { skipped } = await side.json('import', root, ...PUBLIC)
    expect(skipped.map(({ files }) => files)).toEqual([2, 2])
    expect(await side.get('org/named/ui/1-jre/ui-1-jre.aar')).toBe(aar)
    expect(await side.get('org/named/ui/1-android/ui-1-android.jar')).toBe('android')
  })

  test('goes to where it came from, and does not open an own group to upstreams', async () => {
    const plugin = portal.artifact('org.plugin:plugin:1')
    await side.client.put('releases/com/ours/app/1/app-1.pom', pomOf('com.ours', 'app', '1'))
    const root = treeOf({ ...cached('org.plugin:plugin:1'), ...cached('com.ours:lib:1') })
    expect((await side.run(['import', root], { stdin: 'y\n', isTyped: true })).exitCode).toBe(0)
    expect(await side.get('com/ours/lib/1/lib-1.jar', 'releases')).toBe('com.ours:lib:1')
    expect(await side.get(central.artifact('com.ours:foreign:9').pom)).toBe(404)
    expect(await side.get(portal.artifact('org.plugin:plugin:2').jar)).toBe('org.plugin:plugin:2')
    expect(portal.upstream.requests.map(({ path }) => path)).not.toContain(plugin.jar)
  })

  test('sends no name to several upstreams unless it is allowed', async () => {
    const root = treeOf({ ...cached('org.open:lib:1'), ...cached('com.quiet:lib:1') })
    const asked = () => central.upstream.requests.map(({ path }) => path).join()
    expect(await side.run(['import', root])).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('upstreams: com.quiet,org.open'),
    })
    expect(asked()).not.toContain('org/open')
    await side.json('import', root, ...PUBLIC)
    expect(await side.get('com/quiet/lib/1/lib-1.jar', 'releases')).toBe('com.quiet:lib:1')
    expect(await side.get(central.artifact('com.quiet:lib:9').jar)).toBe(404)
    expect(asked()).not.toContain('com/quiet')
  })

  test('does not open a new subgroup of a claimed organisation to the only proxy', async () => {
    const one = await Side.start()
    await one.json('repo', 'add', 'central', '--url', central.upstream.url)
    await one.json('claim', 'add', 'com.wide')
    await one.json('import', treeOf(cached('com.wide.billing:lib:1')))
    expect(await one.get(central.artifact('com.wide.billing:lib:9').jar)).toBe(404)
    expect(await one.get('com/wide/billing/lib/1/lib-1.jar')).toBe('com.wide.billing:lib:1')
    await one.stop()
  })

  test('is deployed on a server without proxies, until that has one', async () => {
    const alone = await Side.start()
    const root = treeOf(cached('org.alone:lib:1'))
    expect((await alone.run(['import', root])).stdout).toContain('--as-cached')
    expect(await alone.get(central.artifact('org.alone:lib:1').jar)).toBe('org.alone:lib:1')
    await alone.json('repo', 'add', 'central', '--url', central.upstream.url)
    await alone.json('import', root, '--public-groups', 'org.alone')
    expect(await alone.get(central.artifact('org.alone:lib:2').jar)).toBe('org.alone:lib:2')
    await alone.stop()
  })

  test('is checked by the names of its directories', async () => {
    const path = `${FILES}/org.bad/lib/1/${hash('sha1', 'sound')}/lib-1.jar`
    const ran = await side.run(['import', treeOf({ [path]: 'damaged' }), ...PUBLIC])
    expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('checksum') })
  })

  test('is not mistaken for versions that are commits', async () => {
    const commit = hash('sha1', 'commit')
    const files = below(() => `jit/lib/${commit}`, filesOf(`jit:lib:${commit}`))
    expect((await side.json('import', treeOf(files))).kind).toBe('a Maven repository')
  })
})

test("Ivy's cache is refused, and Coursier's notes are no artifacts", async () => {
  const ivy = treeOf({
    'cache/org.i/lib/ivydata-1.properties': '',
    'cache/org.i/lib/jars/a.jar': 'a',
  })
  expect((await side.run(['import', ivy])).stderr).toContain("is Ivy's cache")
  const notes = {
    '.lib-1.jar__sha1': 'a',
    '.lib-1.pom.checked': '',
    '.lib-1.jar__sha1.computed': 'a',
  }
  const coursier = treeOf(below(() => 'org/c/lib/1', { ...filesOf('org.c:lib:1'), ...notes }))
  const { repositories } = await side.json('import', coursier)
  expect(repositories.releases.files).toBe(2)
})

describe('copies among deployed files', () => {
  const deployed = (coordinates: string, jar?: string) => {
    const [group = '', ...rest] = coordinates.split(':')
    const directory = ['repositories/releases', ...group.split('.'), ...rest].join('/')
    return below(() => directory, filesOf(coordinates, jar))
  }

  test('are warned of, and the offered command makes them cached files', async () => {
    const copy = central.artifact('junit:junit:4.12')
    const newer = central.artifact('junit:junit:4.13.2')
    const root = treeOf({ ...deployed('junit:junit:4.12'), ...deployed('com.own:app:1') })
    const unchecked = { groups: ['com.own', 'junit'] }
    expect(await side.json('import', root, '--dry-run')).toMatchObject({ unchecked })

    const { stdout } = await side.run(['import', root])
    expect(stdout).toMatch(/Upstreams were not checked .*\n {2}com.own\n {2}junit\nTo import/)
    const asked = central.upstream.requests.map(({ path }) => path)
    expect(asked.filter((path) => /^(?:com\/own|junit)\//.test(path))).toEqual([])
    expect(await side.get(newer.pom)).toBe(404)

    const offered = /aether (import .*)/.exec(stdout)?.[1]?.split(' ') ?? []
    expect(await side.run(offered)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('upstreams: com.own,junit'),
    })
    expect(await side.json(...offered, '--public-groups', 'junit')).toMatchObject({ hidden: [] })
    expect(central.upstream.requests.filter(({ path }) => path.startsWith('com/own/'))).toEqual([])
    expect(await side.get(newer.jar)).toBe('junit:junit:4.13.2')
    expect(await side.get(copy.jar)).toBe('junit:junit:4.12')
    expect(central.upstream.requests.map(({ path }) => path)).not.toContain(copy.jar)
    expect(await side.get('com/own/app/1/app-1.jar', 'releases')).toBe('com.own:app:1')
  })

  test('are looked up after a confirmation, except in a claimed organisation', async () => {
    await side.json('claim', 'add', 'com.mine')
    const { jar } = central.artifact('org.asked:lib:1')
    const root = treeOf({ ...deployed('org.asked:lib:1'), ...deployed('com.mine.shop:app:1') })
    const answer = (stdin: string) =>
      side.run(['import', root, '--as-cached'], { stdin, isTyped: true })
    const asked = () => central.upstream.requests.map(({ path }) => path).join()
    expect((await answer('n\n')).exitCode).toBe(1)
    expect(asked()).not.toContain('org/asked')
    expect((await answer('y\n')).exitCode).toBe(0)
    expect(asked()).not.toContain('com/mine')
    expect(await side.get(jar, 'releases')).toBe(404)
  })

  test('are not warned of in a groupId that was claimed before, as after a restore', async () => {
    await side.client.put('releases/com/back/app/1/app-1.pom', pomOf('com.back', 'app', '1'))
    const root = treeOf({ ...deployed('com.back:app:2'), ...deployed('com.fresh:app:1') })
    expect(await side.json('import', root)).toMatchObject({ unchecked: { groups: ['com.fresh'] } })
  })

  test('are named where a proxy has copies of the artifact', async () => {
    await side.get(central.artifact('org.known:lib:2').pom)
    const { stdout } = await side.run(['import', treeOf(deployed('org.known:lib:1-patched'))])
    expect(stdout).toMatch(/Warning: the upstream of central has .*\n {2}org.known:lib\nTo import/)
  })

  test('leave a patched file deployed, also where the upstream has no checksums', async () => {
    const { pom, jar } = central.artifact('org.patched:lib:1')
    for (const path of [pom, jar]) central.upstream.answer(`${path}.sha1`, { status: 404 })
    const root = treeOf(deployed('org.patched:lib:1', 'our patch'))
    expect(await side.json('import', root, '--public-groups', 'org')).toMatchObject({
      repositories: { central: { files: 1 }, releases: { files: 1 } },
      hidden: [{ artifact: 'org.patched:lib' }],
    })
    expect(await side.get(jar)).toBe('our patch')
  })

  test('are warned of by their groups when the upstream does not answer', async () => {
    central.upstream.answer('org/down/lib/1/lib-1.pom.sha1', { status: 429 })
    const { stdout } = await side.run([
      'import',
      treeOf(deployed('org.down:lib:1')),
      '--public-groups',
      'org',
    ])
    expect(stdout).toMatch(/central could not be queried.*\n {2}org.down\n/)
  })

  test('are not looked for at an upstream that may not be asked for the group', async () => {
    await side.json('import', treeOf(deployed('com.secret:app:1')), '--public-groups', 'com')
    expect(portal.upstream.requests.filter(({ path }) => path.includes('secret'))).toEqual([])
  })
})
