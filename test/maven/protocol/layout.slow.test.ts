import { beforeAll, describe, expect, it } from 'vitest'
import { detailOf, hex } from './client.ts'
import { useServer } from './server.ts'

const { client } = useServer()

async function links(path: string): Promise<string[]> {
  const { status, body } = await client.get(path)
  if (status !== 200) return [`status ${status}`]
  return [...body.toString().matchAll(/href="([^"]+)"/g)].map((match) => match[1] as string)
}

describe('a path', () => {
  const directory = 'org/layout/app/1.0..1'
  it.each([
    'app-1.0..1.jar',
    'app-1.0..1-sources.jar',
    'app-1.0..1-2nd-javadoc.jar',
    'app-1.0..1-bin.tar.gz',
    'app-1.0..1.module',
    'app-1.0..1-build.pom',
    'app-1.0..1.jar.asc',
    'app-1.0..1.pom.sigstore.json',
    'app-1.0..1-cyclonedx.json',
    'app-1.0..1',
    'another-name.txt',
    'app_$+~@!-1.jar',
  ])('holds any file that a client sends: %s', async (name) => {
    const path = `releases/${directory}/${name}`
    expect((await client.put(path, name)).status).toBe(201)
    for (const repository of ['releases', 'public']) {
      expect((await client.get(`${repository}/${directory}/${name}`)).body.toString()).toBe(name)
      const sum = await client.get(`${repository}/${directory}/${name}.sha512`)
      expect(sum.body.toString()).toBe(hex('sha512', name))
    }
    expect(await links(`releases/${directory}/`)).toContain(name)
  })

  it('may contain letters of any language, percent-encoded or not reserved', async () => {
    const encoded = 'releases/org/gr%C3%BC%C3%9Fe/%E6%97%A5%E6%9C%AC/1/%E6%97%A5%E6%9C%AC-1%2B2.jar'
    expect((await client.put(encoded, 'names')).status).toBe(201)
    const plainPlus = encoded.replace('%2B', '+')
    expect((await client.get(plainPlus)).body.toString()).toBe('names')
    expect((await client.get(plainPlus.toLowerCase())).body.toString()).toBe('names')
    expect(await links('releases/org/gr%C3%BC%C3%9Fe/')).toEqual(['../', '%E6%97%A5%E6%9C%AC/'])
  })

  it('outside of the layout holds a file that may change', async () => {
    for (const path of [
      'archetype-catalog.xml',
      '.index/nexus.properties',
      'docs/2024/report-2024.html',
    ]) {
      expect((await client.put(`releases/${path}`, 'one')).status).toBe(201)
      expect((await client.put(`releases/${path}`, 'two')).status).toBe(200)
      expect((await client.get(`releases/${path}`)).body.toString()).toBe('two')
    }
  })

  it.each([
    ['releases', 'org/policy/sbt-a_2.12_1.0/1-SNAPSHOT/sbt-a-1-SNAPSHOT.jar', 'release versions'],
    ['releases', 'org/policy/app/1.0-SNAPSHOT/app-1.0-20260101.100000-1.jar', 'release versions'],
    ['releases', 'org/policy/app/1.0-SNAPSHOT/app-1.0-SNAPSHOT.jar.sha1', 'release versions'],
    ['releases', 'org/policy/app/1.0-SNAPSHOT/maven-metadata.xml', 'release versions'],
    ['snapshots', 'org/policy/app/1.0/app-1.0.jar', 'SNAPSHOT versions'],
    ['snapshots', 'org/policy/app/1.0SNAPSHOT/app-1.0SNAPSHOT.jar', 'SNAPSHOT versions'],
  ])(
    'of a version that the repository does not take is refused: %s/%s',
    async (repository, path, what) => {
      const answer = await client.put(`${repository}/${path}`, 'bytes')
      expect(answer.status).toBe(400)
      expect(detailOf(answer)).toContain(what)
    },
  )
})

describe('a file with the name of a directory', () => {
  const app = 'org/names/app'
  beforeAll(async () => {
    for (const path of [`${app}/1.0/app-1.0.jar`, `${app}/Moon.SR1/app-Moon.SR1.jar`]) {
      expect((await client.put(`releases/${path}`, 'jar')).status).toBe(201)
    }
    expect((await client.put('releases/org/names/notes', 'text')).status).toBe(201)
  })

  it.each([
    [`${app}/1.0`, `${app}/1.0/app-1.0.jar`],
    [`${app}/2.1-SNAPSHOT`, `${app}/2.1-SNAPSHOT/app-2.1-SNAPSHOT.jar`],
    [`${app}/3.0.Final`, `${app}/3.0.Final/app-3.0.Final.jar`],
    [`${app}/Moon.SR1`, 'Add a slash'],
    [app, 'Add a slash'],
    ['org', 'Add a slash'],
    [`${app}/`, 'Add the name of the file'],
    ['org/names/notes/today.txt', 'org/names/notes is a file'],
  ])('is refused with what to do: %s', async (path, advice) => {
    const answer = await client.put(`releases/${path}`, 'bytes')
    expect([answer.status, detailOf(answer)]).toEqual([400, expect.stringContaining(advice)])
  })

  it.each([
    '404.html',
    '1.0.jar',
    '1.1.PNG',
    '1.0-sources.tar.gz',
    '2.7z',
    '2024-01-02',
    '3f786850e387550fdab836ed7e6dc881',
    'LICENSE',
  ])('is not what %s is', async (name) => {
    expect((await client.put(`releases/org/names/site/${name}`, 'bytes')).status).toBe(201)
  })

  it('can be stored when the directory is gone', async () => {
    await client.put('releases/org/names/gone/a/b.txt', 'text')
    expect((await client.delete('releases/org/names/gone')).status).toBe(204)
    expect((await client.put('releases/org/names/gone', 'text')).status).toBe(201)
  })
})

describe('the list of prefixes that Maven 4 asks for', () => {
  const path = '.meta/prefixes.txt'

  it.each(['releases', 'public'])('is not there, as %s says with its checksums', async (name) => {
    const { body } = await client.get(`${name}/${path}`)
    expect(body.toString()).toBe('## repository-prefixes/2.0\n@ unsupported\n')
    const sum = await client.get(`${name}/${path}.sha1`)
    expect(sum.body.toString()).toBe(hex('sha1', body))
  })

  it('is not taken from a client, since it would hide what is deployed later', async () => {
    expect((await client.put(`releases/${path}`, '/org/policy')).status).toBe(405)
  })
})

describe('a deploy by checksum alone', () => {
  it('is refused as if the bytes were not known, so that the client sends them', async () => {
    const path = 'releases/org/policy/sums/1.0/sums-1.0.jar'
    const headers = { 'X-Checksum-Deploy': 'true', 'X-Checksum-Sha1': hex('sha1', 'jar') }
    expect((await client.put(path, '', headers)).status).toBe(404)
    expect((await client.get(path)).status).toBe(404)
  })
})

const METADATA = ['maven-metadata.xml', 'maven-metadata.xml.sha1']

describe('a directory', () => {
  beforeAll(async () => {
    await client.put('releases/org/tree/lib/1.0/lib-1.0.pom', 'pom')
    await client.put('releases/org/tree/lib/1.0/lib-1.0.jar', 'jar')
    await client.put('releases/org/tree/lib/1.1/lib-1.1.jar', 'jar')
    await client.put('releases/org/tree/notes.txt', 'text')
    await client.put('snapshots/org/tree/lib/2.0-SNAPSHOT/lib-2.0-20260101.100000-1.jar', 'jar')
  })

  it('is a page of relative links, directories first', async () => {
    const { status, headers } = await client.get('releases/org/tree/')
    expect([status, headers['content-type']]).toEqual([200, 'text/html; charset=utf-8'])
    expect(headers).toMatchObject({
      'content-security-policy': 'sandbox allow-downloads',
      'x-content-type-options': 'nosniff',
      'cache-control': 'no-cache',
    })
    const notes = ['notes.txt', 'notes.txt.sha1']
    expect(await links('releases/org/tree/')).toEqual(['../', 'lib/', ...notes])
    expect(await links('releases/')).toContain('org/')
    expect((await client.head('releases/org/tree/')).status).toBe(200)
  })

  it('has links to all that a copy needs to be a repository', async () => {
    const version = await links('releases/org/tree/lib/1.0/')
    const files = ['lib-1.0.jar', 'lib-1.0.jar.sha1', 'lib-1.0.pom', 'lib-1.0.pom.sha1']
    expect(version).toEqual(['../', ...files])
    const artifact = await links('releases/org/tree/lib/')
    expect(artifact.slice(1)).toEqual(['1.0/', '1.1/', ...METADATA])
    for (const link of files) {
      expect((await client.get(`releases/org/tree/lib/1.0/${link}`)).status).toBe(200)
    }
  })

  it('has no link to a checksum that is not served, that of a checksum of a checksum', async () => {
    const directory = 'releases/org/sums/lib/1.0/'
    for (const name of ['lib-1.0.jar', 'lib-1.0.jar.md5.sha1']) {
      expect((await client.put(directory + name, 'x')).status).toBe(201)
    }
    const files = (await links(directory)).slice(1)
    expect(files).toEqual(['lib-1.0.jar', 'lib-1.0.jar.sha1', 'lib-1.0.jar.md5.sha1'])
    for (const file of files) expect((await client.get(directory + file)).status).toBe(200)
  })

  it('of public shows what all members have', async () => {
    const versions = ['1.0/', '1.1/', '2.0-SNAPSHOT/']
    expect(await links('public/org/tree/lib/')).toEqual(['../', ...versions, ...METADATA])
  })

  it('is found without its slash, which its links are relative to', async () => {
    for (const path of ['releases/org/tree', 'releases/org/tree/lib', 'public/org/tree/lib/1.0']) {
      const { status, headers } = await client.get(path)
      expect([status, headers.location]).toEqual([301, `${path.split('/').at(-1)}/`])
    }
    expect((await client.get('releases/org/tree/none')).status).toBe(404)
  })

  it('of a new repository is empty, and one that nothing is in does not exist', async () => {
    expect((await client.get('infra/')).status).toBe(200)
    expect(await links('releases/org/tree/lib/9.9/')).toEqual(['status 404'])
  })

  it('shows names as text, whatever they contain', async () => {
    const name = "a&b'c%20d.txt"
    expect((await client.put(`releases/org/escape/${name.replace("'", '%27')}`, 'x')).status).toBe(
      201,
    )
    const page = (await client.get('releases/org/escape/')).body.toString()
    expect(page).toContain('a&amp;b&#39;c d.txt')
    expect(page).not.toContain("b'c")
    const [, link = ''] = await links('releases/org/escape/')
    const target = link.replaceAll('&amp;', '&').replaceAll('&#39;', "'")
    expect((await client.get(`releases/org/escape/${target}`)).status).toBe(200)
  })
})

describe('DELETE', () => {
  it('removes a file with its checksums, and its name can be used again', async () => {
    const path = 'releases/org/delete/app/1.0/app-1.0.jar'
    await client.put(path, 'first')
    expect((await client.delete(path)).status).toBe(204)
    expect((await client.get(path)).status).toBe(404)
    expect((await client.get(`${path}.sha1`)).status).toBe(404)
    expect(await links('releases/org/delete/app/1.0/')).toEqual(['status 404'])
    expect((await client.delete(path)).status).toBe(404)
    expect((await client.put(path, 'second')).status).toBe(201)
    expect((await client.get(path)).body.toString()).toBe('second')
  })

  it('removes a version and leaves the others', async () => {
    for (const version of ['1.0', '1.0.1']) {
      for (const ending of ['.jar', '.pom', '-sources.jar']) {
        await client.put(`releases/org/delete/lib/${version}/lib-${version}${ending}`, ending)
      }
    }
    expect((await client.delete('releases/org/delete/lib/1.0')).status).toBe(204)
    expect(await links('releases/org/delete/lib/')).toEqual(['../', '1.0.1/', ...METADATA])
    expect((await client.get('releases/org/delete/lib/1.0.1/lib-1.0.1.jar')).status).toBe(200)
  })

  it('removes a group with all that is below it, and leaves no link to it', async () => {
    const files = ['notes.txt', 'lib/1.0/lib-1.0.pom', 'lib/docs/index.html', 'sub/app/2/app-2.jar']
    for (const file of files) await client.put(`releases/org/gone/deep/${file}`, 'x')
    await client.put('releases/org/gone2/lib/1/lib-1.pom', 'x')
    expect((await client.delete('releases/org/gone')).status).toBe(204)
    for (const file of files) {
      expect((await client.get(`releases/org/gone/deep/${file}`)).status).toBe(404)
    }
    expect(await links('releases/org/')).not.toContain('gone/')
    expect(await links('releases/org/')).toContain('gone2/')
    expect((await client.delete('releases/org/gone')).status).toBe(404)
  })

  it('of a name that stands for the newest build is refused with what can be deleted', async () => {
    const path = 'snapshots/org/delete/lib/1-SNAPSHOT/lib-1-SNAPSHOT.jar'
    await client.put(path, 'jar')
    const refused = await client.delete(path)
    expect([refused.status, refused.body.toString()]).toEqual([
      405,
      expect.stringContaining('timestamped name'),
    ])
    expect((await client.delete('snapshots/org/delete/lib/1-SNAPSHOT')).status).toBe(204)
    expect((await client.get(path)).status).toBe(404)
  })

  it.each([
    ['releases/', 400],
    ['public/org/delete/x.jar', 405],
    ['none/org/delete/x.jar', 404],
    ['releases/org/delete/lib/1.0.1/lib-1.0.1.jar.sha1', 405],
    ['infra/org/delete/x.jar', 401],
  ])('of %s is refused', async (path, status) => {
    expect((await client.delete(path)).status).toBe(status)
  })
})
