import { describe, expect, it } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { detailOf, hex, noise } from './client.ts'
import { useServer } from './server.ts'

const { server, client } = useServer()

function pomOf(artifactId: string, version: string, packaging = 'jar'): string {
  return (
    '<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>' +
    `<groupId>org.meta</groupId><artifactId>${artifactId}</artifactId>` +
    `<version>${version}</version><packaging>${packaging}</packaging></project>`
  )
}

function metadataOf(artifactId: string, versions: readonly string[]): string {
  const list = versions.map((version) => `<version>${version}</version>`).join('')
  return (
    `<metadata><groupId>org.meta</groupId><artifactId>${artifactId}</artifactId><versioning>` +
    `<release>${versions.at(-1)}</release><versions>${list}</versions>` +
    '<lastUpdated>20200101000000</lastUpdated></versioning></metadata>'
  )
}

async function putAll(path: string, body: string): Promise<void> {
  expect((await client.put(path, body)).status).toBe(201)
  expect((await client.put(`${path}.sha1`, hex('sha1', body))).status).toBe(201)
  expect((await client.put(`${path}.md5`, hex('md5', body))).status).toBe(201)
}

/** A jar and its POM, without metadata. */
async function deploy(artifactId: string, version: string, repository = 'releases'): Promise<void> {
  const stem = `${repository}/org/meta/${artifactId}/${version}/${artifactId}-${version}`
  await putAll(`${stem}.jar`, noise(800, version).toString('base64'))
  await putAll(`${stem}.pom`, pomOf(artifactId, version))
}

async function read(path: string): Promise<string> {
  const { status, body } = await client.get(path)
  return status === 200 ? body.toString() : `status ${status}`
}

function listOf(xml: string, element: string): string[] {
  return [...xml.matchAll(new RegExp(`<${element}>([^<]*)</${element}>`, 'g'))].map(
    (match) => match[1] as string,
  )
}

describe('metadata of an artifact', () => {
  it('lists versions in the order of Maven, whoever deploys them in whatever order', async () => {
    for (const version of ['1.10', '1.9', '2.0-rc-1', '2.0', '1.0-alpha-1', '1.0']) {
      await deploy('order', version)
    }
    const xml = await read('releases/org/meta/order/maven-metadata.xml')
    const ascending = ['1.0-alpha-1', '1.0', '1.9', '1.10', '2.0-rc-1', '2.0']
    expect(listOf(xml, 'version')).toEqual(ascending)
    expect(listOf(xml, 'release')).toEqual(['2.0'])
    expect(listOf(xml, 'latest')).toEqual(['2.0'])
    expect(listOf(xml, 'groupId')).toEqual(['org.meta'])
    expect(listOf(xml, 'artifactId')).toEqual(['order'])
  })

  it('takes metadata that names a new version twice', async () => {
    await deploy('twice', '1.0')
    const path = 'releases/org/meta/twice/maven-metadata.xml'
    expect((await client.put(path, metadataOf('twice', ['1.0', '1.0']))).status).toBe(200)
    expect(listOf(await read(path), 'version')).toEqual(['1.0'])
  })

  it('stays the same byte for byte while nothing changes', async () => {
    await deploy('stable', '1.0')
    const path = 'releases/org/meta/stable/maven-metadata.xml'
    const first = await client.get(path)
    const [updated = ''] = listOf(first.body.toString(), 'lastUpdated')
    expect(updated).toMatch(/^20\d{12}$/)
    await expect
      .poll(() => new Date().toISOString().replace(/\D/g, '').slice(0, 14))
      .not.toBe(updated)
    const second = await client.get(path)
    expect(second.body.equals(first.body)).toBe(true)
    expect(second.headers.etag).toBe(first.headers.etag)
  })

  it('lists a version that has its POM and a main file, or a POM of packaging pom', async () => {
    const directory = 'releases/org/meta/parts'
    const metadata = `${directory}/maven-metadata.xml`
    await client.put(`${directory}/1/parts-1.pom`, pomOf('parts', '1'))
    await client.put(`${directory}/2/parts-2.jar`, 'jar')
    await client.put(`${directory}/3/parts-3.pom`, pomOf('parts', '3'))
    await client.put(`${directory}/3/parts-3-sources.jar`, 'sources')
    await client.put(`${directory}/3/parts-3.pom.asc`, 'signature')
    expect(await read(metadata)).toBe('status 404')
    await client.put(`${directory}/4/parts-4.pom`, pomOf('parts', '4', 'pom'))
    expect(listOf(await read(metadata), 'version')).toEqual(['4'])
    await client.put(`${directory}/1/parts-1.tar.gz`, 'archive')
    expect(listOf(await read(metadata), 'version')).toEqual(['1', '4'])
  })

  it('leaves out a version without POM, which the command line finds', async () => {
    await deploy('curled', '1.0')
    const jar = 'releases/org/meta/curled/2.0é/curled-2.0é.jar'
    expect((await client.put(encodeURI(jar), 'two')).status).toBe(201)
    const xml = await read('releases/org/meta/curled/maven-metadata.xml')
    expect(listOf(xml, 'version')).toEqual(['1.0'])
    const run = (...args: string[]) => aether([...args, '--server', server.url])
    const listed = await run('versions', 'org.meta:curled')
    expect(listed.stdout).toBe('1.0  (release, latest)\n2.0é  (not in maven-metadata.xml)\n')
    const resolved = await run('resolve', 'org.meta:curled:[2.0,)', '-o', '-')
    expect(resolved).toEqual({ exitCode: 0, stdout: 'two', stderr: '' })
  })

  it('takes the upload of a client for a hint: it adds what has files, and removes nothing', async () => {
    const directory = 'releases/org/meta/hint'
    const metadata = `${directory}/maven-metadata.xml`
    await deploy('hint', '1.0')
    await client.put(`${directory}/2.0/hint-2.0.zip`, 'no POM')
    expect((await client.put(metadata, metadataOf('hint', ['2.0', '9.9']))).status).toBe(200)
    const xml = await read(metadata)
    expect(listOf(xml, 'version')).toEqual(['1.0', '2.0'])
    expect(listOf(xml, 'release')).toEqual(['2.0'])
    expect(xml).not.toContain('20200101000000')
  })

  it.each([
    ['no XML', 400, 'versions: 1.0'],
    ['nothing', 400, ''],
    ['an unclosed element', 400, '<metadata><versioning></metadata>'],
    ['another document', 400, '<html><body>Not Found</body></html>'],
    [
      'entities that grow',
      400,
      '<!DOCTYPE m [<!ENTITY a "aaaaaaaaaa"><!ENTITY b "&a;&a;&a;&a;&a;&a;">]><metadata>&b;</metadata>',
    ],
    [
      'an outside entity',
      400,
      '<!DOCTYPE m [<!ENTITY x SYSTEM "file:///etc/passwd">]><metadata>&x;</metadata>',
    ],
    ['another artifact', 400, metadataOf('other', ['1.0'])],
    ['deep nesting', 200, `${'<a>'.repeat(100_000)}${'</a>'.repeat(100_000)}`],
    ['a megabyte and more', 200, `<metadata>${' '.repeat(1_048_576)}</metadata>`],
  ])('changes nothing for %s, and answers %i', async (_what, status, body) => {
    await client.put('releases/org/meta/refuse/1.0/refuse-1.0.pom', pomOf('refuse', '1.0', 'pom'))
    const before = await read('releases/org/meta/refuse/maven-metadata.xml')
    const answer = await client.put('releases/org/meta/refuse/maven-metadata.xml', body)
    expect(answer.status).toBe(status)
    if (status !== 200) expect(detailOf(answer).length).toBeGreaterThan(10)
    expect(await read('releases/org/meta/refuse/maven-metadata.xml')).toBe(before)
  })

  it('lists a version whose POM is not in UTF-8 and has a document type', async () => {
    const pom = `<!DOCTYPE project>${pomOf('wide', '1.0', 'pom')}`
    const path = 'releases/org/meta/wide/1.0/wide-1.0.pom'
    expect((await client.put(path, Buffer.from(`\ufeff${pom}`, 'utf16le'))).status).toBe(201)
    expect(listOf(await read('releases/org/meta/wide/maven-metadata.xml'), 'version')).toEqual([
      '1.0',
    ])
  })

  it('cannot be deleted, since it is no file', async () => {
    await deploy('kept', '1.0')
    expect((await client.delete('releases/org/meta/kept/maven-metadata.xml')).status).toBe(405)
    expect(listOf(await read('releases/org/meta/kept/maven-metadata.xml'), 'version')).toEqual([
      '1.0',
    ])
  })

  it('forgets a version whose files are deleted', async () => {
    await deploy('forget', '1.0')
    await deploy('forget', '2.0')
    expect((await client.delete('releases/org/meta/forget/2.0')).status).toBe(204)
    const xml = await read('releases/org/meta/forget/maven-metadata.xml')
    expect(listOf(xml, 'version')).toEqual(['1.0'])
    expect(listOf(xml, 'release')).toEqual(['1.0'])
    await client.delete('releases/org/meta/forget/1.0')
    expect(await read('releases/org/meta/forget/maven-metadata.xml')).toBe('status 404')
  })

  it('keeps a version that a client has named until its last file is deleted', async () => {
    const path = 'releases/org/meta/native'
    const files = ['linux', 'mac'].map((system) => `${path}/1.0/native-1.0-${system}.jar`)
    for (const file of files) await client.put(file, file)
    await client.put(`${path}/maven-metadata.xml`, metadataOf('native', ['1.0']))
    const versions = async () => listOf(await read(`${path}/maven-metadata.xml`), 'version')
    expect(await versions()).toEqual(['1.0'])
    await client.delete(files[0] ?? '')
    expect(await versions()).toEqual(['1.0'])
    await client.delete(files[1] ?? '')
    expect(await versions()).toEqual([])
    await client.put(files[0] ?? '', 'again, and not yet whole')
    expect(await versions()).toEqual([])
    await client.put(`${path}/maven-metadata.xml`, metadataOf('native', ['1.0']))
    expect(await versions()).toEqual(['1.0'])
  })

  it('forgets a named version with its main file, and the directory with the last one', async () => {
    for (const version of ['1.0', '1.1']) {
      await deploy('main', version)
      await client.put('releases/org/meta/main/maven-metadata.xml', metadataOf('main', [version]))
    }
    await client.delete('releases/org/meta/main/1.1/main-1.1.jar')
    const xml = await read('releases/org/meta/main/maven-metadata.xml')
    expect(listOf(xml, 'version')).toEqual(['1.0'])
    for (const version of ['1.0', '1.1']) await client.delete(`releases/org/meta/main/${version}/`)
    expect(await read('releases/org/meta/')).not.toContain('href="main/"')
    expect((await client.delete('releases/org/meta/main/')).status).toBe(404)
  })

  it('loses no version of 32 that are deployed at once, each with metadata that knows only itself', async () => {
    const versions = Array.from({ length: 32 }, (_, index) => `1.${index}`)
    await Promise.all(
      versions.map(async (version) => {
        await deploy('many', version)
        const path = 'releases/org/meta/many/maven-metadata.xml'
        await client.get(path)
        const body = metadataOf('many', [version])
        expect((await client.put(path, body)).status).toBe(200)
        expect((await client.put(`${path}.sha1`, hex('sha1', body))).status).toBe(200)
      }),
    )
    const path = 'releases/org/meta/many/maven-metadata.xml'
    expect(listOf(await read(path), 'version')).toEqual(versions)
    expect(await read(`${path}.sha1`)).toBe(hex('sha1', await read(path)))
  })

  it('is never seen without a version that was listed before, while others are deployed', async () => {
    const path = 'releases/org/meta/grows/maven-metadata.xml'
    await deploy('grows', '1.0')
    let isDone = false
    const reading = (async () => {
      let seen: string[] = ['1.0']
      while (!isDone) {
        const now = listOf(await read(path), 'version')
        expect(now).toEqual(expect.arrayContaining(seen))
        seen = now
      }
    })()
    await Promise.all(['1.1', '1.2', '1.3', '1.4', '1.5'].map((one) => deploy('grows', one)))
    isDone = true
    await reading
    expect(listOf(await read(path), 'version')).toHaveLength(6)
  })
})

describe('metadata of a group', () => {
  const pluginOf = (artifactId: string) =>
    `<metadata><plugins><plugin><name>${artifactId}</name><prefix>${artifactId.replace('-maven-plugin', '')}</prefix>` +
    `<artifactId>${artifactId}</artifactId></plugin></plugins></metadata>`

  it('gathers the plugin prefixes of clients that each know only their own', async () => {
    const path = 'releases/org/meta/plugins/maven-metadata.xml'
    const names = Array.from({ length: 12 }, (_, index) => `tool${index + 10}-maven-plugin`)
    const answers = await Promise.all(names.map((name) => client.put(path, pluginOf(name))))
    expect(answers.map((answer) => answer.status)).toEqual(names.map(() => 200))
    expect(listOf(await read(path), 'prefix')).toEqual(names.map((name) => name.slice(0, 6)))
    expect(await read(`${path}.sha256`)).toBe(hex('sha256', await read(path)))
  })

  it('gives a prefix to the plugin that was deployed last, and to none that is gone', async () => {
    const path = 'releases/org/prefix/maven-metadata.xml'
    const plugin = (artifactId: string) =>
      `<metadata><plugins><plugin><prefix>foo</prefix><artifactId>${artifactId}</artifactId></plugin></plugins></metadata>`
    const owner = async () => listOf(await read(path), 'artifactId')
    const [one, other] = ['foo-maven-plugin', 'maven-foo-plugin'] as const
    for (const artifactId of [one, other, one]) {
      await client.put(`releases/org/prefix/${artifactId}/1/${artifactId}-1.jar`, 'jar')
      await client.put(path, plugin(artifactId))
      expect(await owner()).toEqual([artifactId])
    }
    await client.delete(`releases/org/prefix/${one}`)
    expect(await owner()).toEqual([other])
    await client.delete(`releases/org/prefix/${other}/1/${other}-1.jar`)
    expect(await read(path)).toBe('status 404')
  })

  it('shares a file with the artifact of the same name', async () => {
    const path = 'releases/org/meta/both/maven-metadata.xml'
    await deploy('both', '1.0')
    await client.put(path, pluginOf('x-maven-plugin'))
    const xml = await read(path)
    expect(listOf(xml, 'version')).toEqual(['1.0'])
    expect(listOf(xml, 'prefix')).toEqual(['x'])
  })
})

describe('metadata of the repository public', () => {
  it('shows the versions of all its members', async () => {
    await deploy('shared', '1.0')
    const stem = 'snapshots/org/meta/shared/1.1-SNAPSHOT/shared-1.1-20260102.030405-1'
    await client.put(`${stem}.jar`, 'jar')
    await client.put(`${stem}.pom`, pomOf('shared', '1.1-SNAPSHOT'))
    const path = 'public/org/meta/shared/maven-metadata.xml'
    const xml = await read(path)
    expect(listOf(xml, 'version')).toEqual(['1.0', '1.1-SNAPSHOT'])
    expect(listOf(xml, 'release')).toEqual(['1.0'])
    expect(listOf(xml, 'latest')).toEqual(['1.1-SNAPSHOT'])
    expect(await read(`${path}.sha1`)).toBe(hex('sha1', xml))
    const ofVersion = await read('public/org/meta/shared/1.1-SNAPSHOT/maven-metadata.xml')
    expect(listOf(ofVersion, 'timestamp')).toEqual(['20260102.030405'])
    expect((await client.put(path, xml)).status).toBe(405)
  })
})
