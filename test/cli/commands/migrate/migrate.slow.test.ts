/** `aether migrate` into a real node, from recorded answers. The long tests have a real Nexus. */
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { pomOf, type RunOptions, temporaryDirectory } from '../../fixture.ts'
import { metadataOf, Publisher, Side } from '../mirror/sides.ts'
import { LOGIN, startRecordedNexus } from './stand-ins.ts'

const MINE = '[repositories.mine]\ntype = "hosted"\nversions = "any"\n'

let node: Side
let vendor: Publisher
let nexus: Awaited<ReturnType<typeof startRecordedNexus>>
let files: Map<string, string>
let cwd: string

beforeEach(async () => {
  ;[node, vendor] = await Promise.all([Side.start(), Publisher.start()])
  files = new Map()
  nexus = await startRecordedNexus(files)
  nexus.named('vendor').proxy.remoteUrl = vendor.upstream.url
  nexus.named('partner').proxy.remoteUrl = `${vendor.upstream.url}/partner`
  cwd = temporaryDirectory()
  writeFileSync(join(cwd, '.netrc'), `default login ${LOGIN.user} password ${LOGIN.password}`)
})

afterEach(() => Promise.all([node.stop(), vendor.upstream.close()]))

function cli(line: string, options: RunOptions = {}) {
  return node.run(line.split(' '), { cwd, ...options, env: { HOME: cwd, ...options.env } })
}

/** The output of a run that has to succeed. */
async function migrate(flags = '--yes', options: RunOptions = {}): Promise<string> {
  const { exitCode, stdout, stderr } = await cli(`migrate ${nexus.url} ${flags}`, options)
  expect(exitCode, stdout.slice(-2_000) + stderr.slice(-2_000)).toBe(0)
  return stdout
}

async function settingsOf(name: string) {
  const { repositories } = await node.json('repo', 'list')
  return repositories.find((each) => each.name === name)
}

/** Puts the POM of `group:name:version` into Nexus, and returns its path. */
function publish(repository: string, coordinates: string): string {
  const [group, name, version] = coordinates.split(':')
  const path = `${group.replaceAll('.', '/')}/${name}/${version}/${name}-${version}.pom`
  const pom = pomOf(group, name, version).replace('</project>', '<packaging>pom</packaging>$&')
  files.set(`${repository}/${path}`, pom)
  return path
}

describe('the plan', () => {
  test('fails if the original of an edited file exists but cannot be read', async () => {
    await migrate('--dry-run')
    const file = join(cwd, '127.0.0.1.toml')
    appendFileSync(file, MINE)
    rmSync(`${file}.orig`)
    mkdirSync(`${file}.orig`)
    const { exitCode, stderr } = await cli(`migrate ${nexus.url} --dry-run`)
    expect(exitCode).not.toBe(0)
    expect(stderr).toContain('127.0.0.1.toml.orig')
  })

  test('asks first, and leaves an edited file alone', async () => {
    await node.json('repo', 'set', 'snapshots', '--keep-versions', '1')
    const before = (await cli('config export')).stdout
    const anonymous = await cli(`migrate ${nexus.url}`, { env: { HOME: temporaryDirectory() } })
    expect(anonymous.stderr).toMatch(/hides .* from an anonymous user\n.*--user/)
    const mistyped = await cli(`migrate ${nexus.url} --user admin`, { stdin: 'wrong' })
    expect(mistyped.stderr).toContain('rejected the password of admin')

    const unconfirmed = await cli(`migrate ${nexus.url} --user admin`, { stdin: LOGIN.password })
    expect(unconfirmed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('--yes') })
    expect(unconfirmed.stdout).toContain('add repository third-party')
    expect(unconfirmed.stdout).toMatch(
      /keep_versions is removed.*only if you confirm:\nchange repository snapshots\n/s,
    )
    expect(unconfirmed.stdout).toContain('variable PARTNER_PASSWORD to the password')
    expect(unconfirmed.stdout).toContain('anybody may delete everything, via loopback')
    expect(unconfirmed.stdout).toContain('realm = "Sonatype Nexus Repository Manager"')

    const file = join(cwd, '127.0.0.1.toml')
    expect(await migrate('--dry-run')).toContain('Wrote 127.0.0.1.toml')
    appendFileSync(file, MINE)
    expect(await migrate('--dry-run')).toMatch(/add repository mine.*was modified locally/s)
    expect(readFileSync(file, 'utf8')).not.toContain(LOGIN.password)
    expect((await cli('config export')).stdout).toBe(before)
    expect(nexus.requests.filter(({ line }) => !line.startsWith('GET '))).toEqual([])
  })

  test('widens a version policy only for files that Nexus serves', async () => {
    publish('releases', 'com.acme:app:1-SNAPSHOT')
    publish('snapshots', 'com.acme:app:1.0.SNAPSHOT')
    const plan = await migrate('--dry-run')
    expect(plan).toMatch(/app-1-SNAPSHOT.pom: Nexus does not serve the file/)
    expect(plan.match(/\w+(?= accepts both releases and snapshots in Aether)/g)).toEqual([
      'snapshots',
    ])
  })

  test('names a patched library and a dead upstream, and their commands mend them', async () => {
    const upstream = vendor.listing('org/lib/lib', '1.0', '2.0')
    files.set(`vendor/${upstream}`, metadataOf(['1.0', '2.0']))
    publish('vendor', 'org.lib:lib:2.0')
    publish('releases', 'org.lib:lib:1.0-patched')
    publish('releases', 'org.lib:other:1.0-patched')
    for (const team of ['a', 'b', 'c', 'd']) publish('releases', `net.secret.${team}:app:1`)
    nexus.named('public').group.memberNames = ['vendor', 'partner', 'releases']
    const gone = await Publisher.start()
    nexus.named('partner').proxy.remoteUrl = gone.upstream.url
    await gone.upstream.close()

    const plan = await migrate('--dry-run')
    expect(plan).toMatch(/4 names that begin with net.secret\n +org.lib:other\n/)
    expect(plan.match(/claim share \S+/g)).toEqual(['claim share org.lib:lib'])
    expect(plan).toMatch(/Requests to the upstream of partner fail .* public would return 503/)
    const commands = plan.match(
      /(?<=aether )(claim share org\S+ --with \w+|repo set \w+ --offline)/g,
    )
    expect(commands).toEqual([
      'claim share org.lib:lib --with vendor',
      'repo set partner --offline',
    ])

    const before = nexus.requests.length
    const { requests, answers } = JSON.parse(await migrate('--yes --json'))
    const made = Number(/Planning the migration sent (\d+) requests/.exec(plan)[1])
    expect(Math.abs(nexus.requests.length - before - made - requests)).toBeLessThanOrEqual(2)
    expect(answers.different).toContainEqual(
      expect.objectContaining({ path: upstream, why: 'it is missing 1.0, 2.0' }),
    )
    for (const command of commands) expect((await cli(command)).exitCode).toBe(0)
    expect(await node.versions('org/lib/lib')).toEqual(['1.0', '1.0-patched', '2.0'])
    expect(await migrate()).not.toMatch(/claim share org|upstream of partner/)
    expect(vendor.upstream.requests.filter(({ path }) => /secret|other/.test(path))).toEqual([])
    const ofGroup = nexus.requests.filter(({ line }) => line.includes('/repository/public/'))
    expect(ofGroup.filter(({ line }) => /secret|other/.test(line))).toEqual([])
  })

  test('says which failures of an upstream stop the members after it', async () => {
    const path = publish('vendor', 'org.lib:lib:2.0')
    const remarkFor = async (status: number) => {
      for (const each of [path, `${path}.sha1`]) vendor.upstream.answer(each, { status })
      return /upstream of vendor fail .*/.exec(await migrate('--dry-run'))?.[0]
    }
    const skipped = 'Aether skips it, but public would return 503 instead of 404'
    const stopped = 'denies requests, so public could not fetch new libraries'
    for (const status of [401, 403]) expect(await remarkFor(status)).toContain(stopped)
    for (const status of [429, 501]) expect(await remarkFor(status)).toContain(skipped)
    expect(await remarkFor(404)).toBeUndefined()
    await migrate()
    expect(await remarkFor(403)).toContain(stopped)
    expect(await remarkFor(503)).toContain(skipped)
  })

  test('proposes exclusive for an upstream with credentials, and accepts its 401', async () => {
    const path = publish('partner', 'com.partner:sdk:1')
    vendor.upstream.answer(`partner/${path}`, { status: 401 })
    const dryRun = () => migrate('--dry-run', { env: { PARTNER_PASSWORD: 'secret' } })
    expect(await dryRun()).not.toContain('--exclusive')
    nexus.named('public').group.memberNames = ['vendor', 'partner', 'releases']
    const plan = await dryRun()
    expect(plan).toMatch(/partner has credentials.*\n.*aether repo set partner --exclusive/)
    expect(plan).not.toContain('upstream of partner fail')
    vendor.upstream.answer(`partner/${path}`, { status: 503 })
    expect(await dryRun()).toContain('Aether does not skip an upstream with credentials')
  })
})

describe('a repeated run', () => {
  test('keeps the settings made here, and brings what has changed there', async () => {
    await migrate()
    await cli('repo set vendor --offline --min-age 3d')
    await cli('repo set releases --quota 1GB')
    await node.json('repo', 'remove', 'archive')
    nexus.named('vendor').proxy.metadataMaxAge = 5
    nexus.answers.get('v1/repositorySettings').push({ ...nexus.named('releases'), name: 'later' })
    appendFileSync(join(cwd, '127.0.0.1.toml'), MINE)
    const path = publish('later', 'com.acme:app:1')

    expect(await migrate()).toContain('archive is skipped because it was removed from this server')
    expect(await settingsOf('vendor')).toMatchObject({
      offline: true,
      minAge: '3d',
      metadataMaxAgeMinutes: 5,
    })
    expect(await settingsOf('releases')).toHaveProperty('quota')
    expect(await settingsOf('mine')).toBeDefined()
    expect(await settingsOf('archive')).toBeUndefined()
    expect(await node.get(path, 'later')).toBe(files.get(`later/${path}`))
    expect(JSON.parse(await migrate('--yes --json')).changes).toEqual([])
  })

  test('brings each user once, and leaves out one who was removed here', async () => {
    const { stdout, stderr } = await cli(`migrate ${nexus.url} --yes`)
    expect(stdout).toContain('add user developers')
    expect(stderr).not.toContain('group:developers matches nobody')
    const links = readFileSync(join(cwd, '127.0.0.1.links.txt'), 'utf8')
    expect(links).toMatch(/^developers http/m)
    expect((await cli('user remove developers')).exitCode).toBe(0)
    expect(await migrate()).not.toContain('add user')
    expect(readFileSync(join(cwd, '127.0.0.1.links.txt'), 'utf8')).toBe(links)
  })

  test('asks before it restricts deploys', async () => {
    nexus.named('snapshots').cleanup = null
    const script = () => readFileSync(join(cwd, '127.0.0.1.tokens.sh'), 'utf8')
    await migrate()
    const before = script()
    nexus.named('releases').storage.writePolicy = 'DENY'
    expect(await migrate()).toContain('The deploy restrictions of the old server were not applied')
    expect(script()).toBe(before)
    expect((await settingsOf('releases')).adminOnly).toBeFalsy()
    await migrate('--yes', { isTyped: true, stdin: 'y\n' })
    expect((await settingsOf('releases')).adminOnly).toBe(true)
  })

  test('sets no cleanup rule that would remove more than the question has shown', async () => {
    const deploy = (version: string) => {
      const path = `com/acme/app/${version}/app-${version}.pom`
      const pom = pomOf('com.acme', 'app', version)
      return node.client.put(
        `snapshots/${path}`,
        pom.replace('</project>', '<packaging>pom</packaging>$&'),
      )
    }
    await migrate()
    await cli('repo set snapshots --snapshot-builds-max 9')
    for (const _ of [1, 2]) await deploy('1-SNAPSHOT')
    const stdin = new PassThrough()
    const onStderr = async (text: string) => {
      if (!text.includes('Set these cleanup rules?')) return
      await cli('repo set snapshots --snapshot-builds-max 1')
      stdin.write('y\n')
    }
    const { stderr } = await cli(`migrate ${nexus.url} --yes`, { isTyped: true, stdin, onStderr })
    expect(stderr).toContain('something has changed since the preview')
    expect(await settingsOf('snapshots')).not.toHaveProperty('keepUsed')
    await migrate('--yes', { isTyped: true, stdin: 'y\n' })
    expect(await settingsOf('snapshots')).toHaveProperty('keepUsed')
  })

  test('sends a password once it is given, and again when it has changed', async () => {
    const sentPassword = async (version: string) => {
      await node.get(`org/p/p/${version}/p-${version}.pom`, 'partner')
      const { authorization = '' } = vendor.upstream.requests.at(-1).headers
      return atob(authorization.replace('Basic ', ''))
    }
    await migrate()
    await migrate('--yes', { env: { PARTNER_PASSWORD: 'first' } })
    await migrate()
    expect(await sentPassword('1')).toBe('acme:first')
    await migrate('--yes', { env: { PARTNER_PASSWORD: 'second' } })
    expect(await sentPassword('2')).toBe('acme:second')
  })

  test('completes a release that had another jar here, after the command that it advises', async () => {
    const pom = publish('releases', 'com.acme:app:1')
    const jar = pom.replace(/pom$/, 'jar')
    files.set(`releases/${jar}`, 'theirs')
    await node.client.put(`releases/${jar}`, 'ours')
    const { exitCode, stderr } = await cli(`migrate ${nexus.url} --yes`)
    expect(exitCode).toBe(1)
    expect((await cli(/aether (delete .*)/.exec(stderr)[1])).exitCode).toBe(0)
    await migrate()
    expect(await node.get(jar)).toBe('theirs')
    expect(await node.get(pom)).toBe(files.get(`releases/${pom}`))
  })

  test("names raw files that cannot be replaced, and lists a raw repository's files", async () => {
    const latest = 'tools/app/latest/app-latest.zip'
    const pages = Array.from({ length: 101 }, (_, at) => `docs/${at}.txt`)
    for (const path of [latest, ...pages]) files.set(`sites/${path}`, path)
    const plan = await migrate()
    expect(plan).toMatch(/sites: Aether does not replace.*1\s+file:\s+tools\/app\/latest\/app-/s)
    await node.client.put('third-party/docs/loose.txt', 'text')
    const list = async (query) =>
      (await fetch(`${node.server.url}/service/rest/v1/components?repository=${query}`)).json()
    const first = await list('sites')
    const second = await list(`sites&continuationToken=${first.continuationToken}`)
    const items = [...first.items, ...second.items].map(({ format, name }) => `${format} ${name}`)
    expect(items.sort()).toEqual([latest, ...pages].map((path) => `raw /${path}`).sort())
    expect((await list('third-party')).items).toEqual([])
  })

  test('does not bring back what was deleted or replaced here', async () => {
    const [deleted, kept] = ['1', '2'].map((it) => publish('releases', `com.acme:app:${it}`))
    files.set('sites/docs/index.html', 'old')
    await migrate()
    await node.client.send('DELETE', `/repository/releases/${deleted}`)
    await node.client.put('sites/docs/index.html', 'new')

    expect(await migrate()).toMatch(
      /previously imported, then deleted from this server.*all are present, except 2/s,
    )
    expect(await node.get(deleted)).toBe(404)
    expect(await node.get(kept)).toBe(files.get(`releases/${kept}`))
    expect(await node.get('docs/index.html', 'sites')).toBe('new')
    await cli(`import ${nexus.url} --overwrite`)
    expect(await node.get(deleted)).toBe(files.get(`releases/${deleted}`))
  })
})

test('blocked and odd files end no copy, and clean-up rules wait until they are accepted', async () => {
  const good = publish('releases', 'com.acme:zoo:1')
  publish('releases', 'com.acme:blocked:1')
  files.set('releases/com/acme/odd;name.txt', 'odd')
  await node.json('block', 'com.acme:blocked', '--reason', 'malware')
  expect(await migrate('--dry-run')).toMatch(/1 file cannot be copied.*\n.*odd/)

  const typed = { isTyped: true, stdin: 'y\n' }
  const ran = await cli(`migrate ${nexus.url} --yes`, typed)
  expect(ran.exitCode).toBe(1)
  expect(await node.get(good)).toBe(files.get(`releases/${good}`))
  expect((await settingsOf('snapshots')).keepUsed).toBeUndefined()

  const [flag] = /--accept-leftovers \S+/.exec(ran.stderr)
  expect(await migrate(`--yes ${flag}`, typed)).toContain(
    '2 files are skipped because of --accept-leftovers',
  )
  expect((await settingsOf('snapshots')).keepUsed).toBeDefined()
})

test('import --repository takes the files of a repository of Nexus, also of a raw one', async () => {
  const path = publish('releases', 'com.acme:app:1')
  files.set('sites/docs/a.css', 'a')
  await cli('repo add mine --type hosted')
  for (const name of ['releases', 'sites']) {
    const ran = await cli(`import ${nexus.url}/repository/${name}/ --repository mine`)
    expect(ran.exitCode, ran.stderr).toBe(0)
  }
  expect(await node.get(path, 'mine')).toBe(files.get(`releases/${path}`))
  expect(await node.get('docs/a.css', 'mine')).toBe('a')
  expect(await node.get(path, 'releases')).toBe(404)
  const whole = await cli(`import ${nexus.url} --repository mine`)
  expect(whole.stdout).toContain('Files are imported into releases instead of mine')
})

test('a replay skips repositories of other formats, and finds the prefixes file', async () => {
  await migrate()
  nexus.answers.get('v1/repositorySettings').push({ name: 'JS.all', format: 'npm', type: 'group' })
  const paths = [
    'JS.all/a/-/a-1.tgz',
    'public/.meta/prefixes.txt',
    'public/.meta/prefixes.txt.sha1',
  ]
  const line = (path) =>
    `10.0.0.7 - ci [02/Jan/2025:03:04:05 +0000] "GET /repository/${path} HTTP/1.1" 200 - 1 4 "a"\n`
  writeFileSync(join(cwd, 'request.log'), paths.map(line).join(''))
  const output = await migrate('--replay request.log')
  expect(output).toContain('All 2 distinct reads would pass')
  expect(output).toContain('Skipped repositories of other formats: js-all')
})

test('a replay names the reads that would fail, counts no use, and tells upstreams nothing', async () => {
  const copied = publish('releases', 'net.secret:app:1')
  await migrate()
  const later = publish('releases', 'net.unheard:app:1')
  const line = (path: string, status = 200, method = 'GET') =>
    `10.0.0.7 - ci [02/Jan/2025:03:04:05 +0000] "${method} /repository/${path} HTTP/1.1" ${status} - 120 4 "Apache-Maven/3.9.9" [qtp1-2]\r\n`
  const passing = [line(`public/${copied}`), line('public/a/b.jar', 404), line('a/b', 200, 'PUT')]
  writeFileSync(join(cwd, 'request.log'), [...passing, ...passing].join(''))
  writeFileSync(join(cwd, 'old.log.gz'), gzipSync(line(`public/${later}`) + line('npm/a.tgz')))
  expect(await migrate('--replay request.log')).toContain('All 1 distinct read would pass')

  const ran = await cli(`migrate ${nexus.url} --replay request.log old.log.gz --json`)
  expect(ran.exitCode).toBe(1)
  expect(ran.stdout + ran.stderr).toMatch(/net\/unheard.*"npm": ?1/s)
  expect(vendor.upstream.requests.filter(({ path }) => path.startsWith('net/'))).toEqual([])
  const { body } = await node.client.send('GET', '/service/rest/v1/assets?repository=releases')
  expect(JSON.parse(body.toString()).items).toMatchObject([{ lastDownloaded: null }])
})
