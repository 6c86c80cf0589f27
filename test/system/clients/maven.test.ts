import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { STATUS } from '../../../src/maven/http/problem.http.ts'
import { Client, hex, metadataNaming } from '../../maven/protocol/client.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { dependency, GROUP, GROUP_PATH, Maven, missingMaven, type Run } from './maven.ts'
import { startProxy } from './meddling-proxy.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so Maven is not tested`)

describe.skipIf(missing !== undefined && !isRequired)('Maven', () => {
  const directory = temporaryDirectory()
  let server: Server
  let client: Client
  let maven: Maven

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    server = await startServer()
    client = new Client(server)
    maven = new Maven(directory, server.url)
    succeeded(await maven.fetchPlugins())
  })

  afterAll(async () => {
    client.close()
    await server.stop()
  })

  /** A project of one jar that holds `content`. */
  function jarProject(artifactId: string, version: string, content = version): string {
    return maven.project({
      'pom.xml': maven.pom({ artifactId, version }),
      'src/main/resources/content.txt': content,
    })
  }

  /** A file that Maven takes for a jar. */
  function jarFile(content: string): string {
    const path = join(directory, `${content}.jar`)
    writeFileSync(path, content)
    return path
  }

  /** A parent, a library and an application that depends on it. */
  function multiModule(version: string): string {
    const parent = `<parent><groupId>${GROUP}</groupId><artifactId>parent</artifactId><version>${version}</version></parent>`
    const modules = '<modules><module>library</module><module>app</module></modules>'
    return maven.project({
      'pom.xml': maven.pom({ artifactId: 'parent', version, packaging: 'pom', body: modules }),
      'library/pom.xml': maven.pom({ artifactId: 'library', version, body: parent }),
      'library/src/main/resources/library.txt': `library ${version}`,
      'app/pom.xml': maven.pom({
        artifactId: 'app',
        version,
        body: parent + dependency('library', version),
      }),
      'app/src/main/resources/app.txt': `app ${version}`,
    })
  }

  /** Builds a project that needs one artifact, from a local repository without it, and gives that repository. */
  async function resolveWithMaven(artifactId: string, version: string): Promise<string> {
    const project = maven.project({
      'pom.xml': maven.pom({
        artifactId: 'consumer',
        version: '1.0',
        body: dependency(artifactId, version),
      }),
    })
    const repository = maven.localRepository()
    succeeded(await maven.mvn(project, ['compile', '-C'], repository))
    return join(repository, GROUP_PATH)
  }

  async function versionsOf(artifactId: string, repository = 'releases'): Promise<string[]> {
    const path = `${repository}/${GROUP_PATH}/${artifactId}/maven-metadata.xml`
    const { status, body } = await client.get(path)
    if (status === 404) return []
    expect((await client.get(`${path}.sha1`)).body.toString()).toBe(hex('sha1', body))
    return [...body.toString().matchAll(/<version>([^<]+)<\/version>/g)].map((one) => `${one[1]}`)
  }

  it('deploys a release of several modules, which then resolve with strict checksums', {
    tags: ['ci'],
  }, async () => {
    const project = multiModule('1.0')
    succeeded(await maven.mvn(project, ['deploy']))
    for (const artifactId of ['parent', 'library', 'app']) {
      expect(await versionsOf(artifactId)).toEqual(['1.0'])
    }
    const resolved = await resolveWithMaven('app', '1.0')
    for (const artifactId of ['library', 'app']) {
      const built = readFileSync(join(project, artifactId, 'target', `${artifactId}-1.0.jar`))
      const got = readFileSync(join(resolved, artifactId, '1.0', `${artifactId}-1.0.jar`))
      expect(got.equals(built)).toBe(true)
    }
  })

  it('deploys a snapshot of several modules, and each resolves to its newest build', {
    tags: ['ci'],
  }, async () => {
    succeeded(await maven.mvn(multiModule('2.0-SNAPSHOT'), ['deploy']))
    const newest = multiModule('2.0-SNAPSHOT')
    succeeded(await maven.mvn(newest, ['deploy']))
    const resolved = await resolveWithMaven('app', '2.0-SNAPSHOT')
    for (const artifactId of ['library', 'app']) {
      const name = `${artifactId}-2.0-SNAPSHOT.jar`
      const built = readFileSync(join(newest, artifactId, 'target', name))
      expect(readFileSync(join(resolved, artifactId, '2.0-SNAPSHOT', name)).equals(built)).toBe(
        true,
      )
    }
    const listing = await client.get(`snapshots/${GROUP_PATH}/app/2.0-SNAPSHOT/`)
    expect(listing.body.toString().match(/href="app-2\.0-[^"]+\.jar"/g)).toHaveLength(2)
  })

  it('resolves the newest bytes of a snapshot whose extension has two parts', async () => {
    const image = join(directory, 'disk.img.gz')
    const local = maven.localRepository()
    const names = { classifier: 'type1', type: 'img.gz' }
    const main = ['-DgeneratePom=true', `-Dfile=${jarFile('main')}`, '-Dpackaging=jar']
    const deployed = [`-DgroupId=${GROUP}`, '-DartifactId=disk', '-Dversion=1.0-SNAPSHOT']
    const attached = [
      `-Dfiles=${image}`,
      `-Dclassifiers=${names.classifier}`,
      `-Dtypes=${names.type}`,
    ]
    const target = [`-Durl=${server.url}/repository/snapshots`, '-DrepositoryId=aether']
    const consumer = maven.project({
      'pom.xml': maven.pom({
        artifactId: 'consumer',
        version: '1.0',
        body: dependency('disk', '1.0-SNAPSHOT', names),
      }),
    })
    for (const content of ['first', 'second']) {
      writeFileSync(image, content)
      const goal = ['deploy:deploy-file', ...target, ...deployed, ...main, ...attached]
      succeeded(await maven.mvn(consumer, [...goal, 'compile', '-U'], local))
      const resolved = join(
        local,
        GROUP_PATH,
        'disk',
        '1.0-SNAPSHOT',
        'disk-1.0-SNAPSHOT-type1.img.gz',
      )
      expect(readFileSync(resolved, 'utf8')).toBe(content)
    }
  })

  // Versions differ in the responses that they accept for what is not there yet.
  it.each(rounds(['3.9.16'], ['3.9.16', '3.10.3']))(
    'takes the first build from Maven %s too',
    async (version) => {
      const newer = await maven.fetchMaven(version)
      const artifactId = `first-${version}`
      const pom = newer.pom({ artifactId, version: '1.0-SNAPSHOT', packaging: 'pom' })
      const deploy = 'org.apache.maven.plugins:maven-deploy-plugin:2.7:deploy'
      succeeded(await newer.mvn(newer.project({ 'pom.xml': pom }), [deploy]))
      expect(await versionsOf(artifactId, 'snapshots')).toEqual(['1.0-SNAPSHOT'])
    },
  )

  it('finds the highest version of a range', async () => {
    for (const version of ['1.2', '1.10', '1.9', '2.0', '1.11-rc-1']) {
      const stem = `releases/${GROUP_PATH}/ranged/${version}/ranged-${version}`
      expect((await client.put(`${stem}.jar`, `jar ${version}`)).status).toBe(201)
      await client.put(`${stem}.pom`, maven.pom({ artifactId: 'ranged', version }))
    }
    const resolved = await resolveWithMaven('ranged', '[1.0,1.11-alpha)')
    const jar = readFileSync(join(resolved, 'ranged', '1.10', 'ranged-1.10.jar'))
    expect(jar.toString()).toBe('jar 1.10')
  })

  it('lists all versions that are deployed at once', async () => {
    const versions = Array.from({ length: rounds(2, 8) }, (_, index) => `1.${index}`)
    const projects = versions.map((version) => jarProject('parallel', version))
    const runs = await Promise.all(projects.map((project) => maven.mvn(project, ['deploy'])))
    for (const one of runs) succeeded(one)
    expect(await versionsOf('parallel')).toEqual(versions)
  })

  it('keeps all snapshot builds that are deployed at once', async () => {
    const projects = Array.from({ length: rounds(2, 6) }, (_, index) =>
      jarProject('builds', '1.0-SNAPSHOT', `build ${index}`),
    )
    const deploy = async (project: string): Promise<void> => {
      const { code, output } = await maven.mvn(project, ['deploy'])
      if (code === 0) return
      // Two clients took the same second and number for their builds: the later one is refused, and goes again.
      expect(output).toMatch(new RegExp(`409.*${STATUS.exists.title}`))
      await deploy(project)
    }
    await Promise.all(projects.map(deploy))
    const directoryPath = `snapshots/${GROUP_PATH}/builds/1.0-SNAPSHOT/`
    const listing = (await client.get(directoryPath)).body.toString()
    const names = [...listing.matchAll(/href="(builds-1\.0-\d[^"]*\.jar)"/g)].map((one) => one[1])
    const stored = await Promise.all(
      names.map(async (name) => hex('sha256', (await client.get(directoryPath + name)).body)),
    )
    const built = projects.map((project) =>
      hex('sha256', readFileSync(join(project, 'target', 'builds-1.0-SNAPSHOT.jar'))),
    )
    expect(stored.sort()).toEqual(built.sort())
  })

  it('fails a deploy whose file is changed on the way, and nobody can resolve it', {
    tags: ['ci'],
  }, async () => {
    const { proxy, url } = await startProxy(server, ({ method, path, body }) => {
      if (method === 'PUT' && path.endsWith('.jar')) body.writeUInt8(body.readUInt8(99) ^ 1, 99)
      return undefined
    })
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId: 'tampered', version: '1.0', url }),
      'src/main/resources/content.txt': 'x'.repeat(1_000),
    })
    const { code, output } = await maven.mvn(project, ['deploy'])
    proxy.close()
    expect(code).not.toBe(0)
    expect(output).toContain('BUILD FAILURE')
    // Maven 3.8 ignores a refused checksum, and fails only at the metadata.
    expect(output).toMatch(new RegExp(`Failed to execute goal.*409.*${STATUS.mismatch.title}`))
    const stem = `releases/${GROUP_PATH}/tampered/1.0/tampered-1.0`
    expect((await client.get(`${stem}.jar`)).status).toBe(404)
    expect(await versionsOf('tampered')).toEqual([])

    succeeded(
      await maven.mvn(project, ['deploy', `-DaltDeploymentRepository=${target('releases')}`]),
    )
    expect(await versionsOf('tampered')).toEqual(['1.0'])
  })

  it('deploys a release again that broke off, next to 25,000 others, and then never', async () => {
    let isBroken = true
    const others = Array.from({ length: 25_000 }, (_, index) => `0.${index}`)
    const { proxy, url } = await startProxy(server, ({ method, path }) => {
      if (isBroken && path.endsWith('.pom')) return { status: 502, body: 'no way' }
      const isMetadata = method === 'GET' && path.endsWith('/again/maven-metadata.xml')
      return isMetadata ? { status: 200, body: metadataNaming(...others) } : undefined
    })
    const through = `-DaltDeploymentRepository=aether::default::${url}/repository/releases`
    const broken = await maven.mvn(jarProject('again', '1.0', 'zeroth'), ['deploy', through])
    expect(broken.output).toMatch(/again-1\.0\.pom.*502/)
    const stem = `releases/${GROUP_PATH}/again/1.0/again-1.0`
    // A GET would count as a download, after which the file is never replaced.
    const unfinished = await client.send('HEAD', `/repository/${stem}.jar`)
    expect(unfinished.headers['cache-control']).toBe('no-cache')
    isBroken = false
    succeeded(await maven.mvn(jarProject('again', '1.0', 'first'), ['deploy', through]))
    proxy.close()
    expect((await client.get(`${stem}.jar`)).headers['cache-control']).toContain('immutable')
    const { code, output } = await maven.mvn(jarProject('again', '1.0', 'second'), ['deploy'])
    expect(code).not.toBe(0)
    expect(output).toMatch(new RegExp(`again:(jar|pom):1\\.0.*409.*${STATUS.exists.title}`))
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId: 'again', version: '2.0-SNAPSHOT' }),
    })
    const alternative = `-DaltDeploymentRepository=${target('releases')}`
    const misplaced = await maven.mvn(project, ['deploy', alternative])
    expect(misplaced.code).not.toBe(0)
    expect(misplaced.output).toMatch(/again:(jar|pom):2\.0-.*400/)
  })

  it('deploys single files with deploy-file, the same ones again too', async () => {
    const jar = join(directory, 'foreign.jar')
    const sources = join(directory, 'foreign-sources.jar')
    writeFileSync(jar, 'the bytes of a jar')
    writeFileSync(sources, 'the bytes of its sources')
    const deploy = () =>
      maven.mvn(directory, [
        'deploy:deploy-file',
        `-Durl=${server.url}/repository/releases`,
        '-DrepositoryId=aether',
        `-Dfile=${jar}`,
        `-Dsources=${sources}`,
        `-DgroupId=${GROUP}`,
        '-DartifactId=foreign',
        '-Dversion=1.0',
        '-Dpackaging=jar',
      ])
    succeeded(await deploy())
    succeeded(await deploy())
    expect(await versionsOf('foreign')).toEqual(['1.0'])
    const stem = `releases/${GROUP_PATH}/foreign/1.0/foreign-1.0`
    expect((await client.get(`${stem}-sources.jar`)).body.equals(readFileSync(sources))).toBe(true)
    const resolved = await resolveWithMaven('foreign', '1.0')
    const got = readFileSync(join(resolved, 'foreign', '1.0', 'foreign-1.0.jar'))
    expect(got.equals(readFileSync(jar))).toBe(true)
  })

  it('deploys a site, which browsers can show', async () => {
    const files = { 'index.html': '<title>Book</title>', 'css/site.css': 'p {}' }
    succeeded(await maven.deploySite('book', files))
    expect((await client.get('releases/book/')).body.toString()).toBe(files['index.html'])
    expect((await client.get('releases/book/css/site.css')).headers['content-type']).toBe(
      'text/css',
    )
  })

  it('deploys to a private node with the token as password, and not without', {
    tags: ['ci'],
  }, async () => {
    const shut = await startServer({ host: '0.0.0.0' })
    const settingsWith = (password: string | undefined) => {
      const settings = join(directory, `settings-${password?.length}.xml`)
      const server = `<id>aether</id><username>ci</username><password>${password}</password>`
      writeFileSync(settings, `<settings><servers><server>${server}</server></servers></settings>`)
      return ['-s', settings]
    }
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId: 'private', version: '1.0', url: shut.url }),
    })
    const refused = await maven.mvn(project, ['deploy', ...settingsWith('${env.UNSET_TOKEN}')])
    expect(refused.code).not.toBe(0)
    expect(refused.output).toMatch(/401.* variable /)
    const withToken = settingsWith(shut.token)
    succeeded(await maven.mvn(project, ['deploy', ...withToken]))
    const consumer = maven.project({
      'pom.xml': maven.pom({
        artifactId: 'consumer',
        version: '1.0',
        url: shut.url,
        body: dependency('private', '1.0'),
      }),
    })
    succeeded(await maven.mvn(consumer, ['compile', '-C', ...withToken]))
    await shut.stop()
  })

  function target(repository: string): string {
    return `aether::default::${server.url}/repository/${repository}`
  }
})

function succeeded({ code, output }: Run): void {
  expect(code, output.slice(-4_000)).toBe(0)
}
