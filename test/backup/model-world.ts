/** Two real servers with the same settings, on one small backup disk, and what they must hold. */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, renameSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { bytesOf, fileOf, sha256, startNode } from './fixture.ts'

const KEEP = 3
const PATIENCE = { timeout: 60_000, interval: 100 }

/** Larger than the pages of a backup, so that one deleted jar makes room for them. */
const JAR_BYTES = 1_000_000

const LIMITS = `[repositories.releases]
type = "hosted"
versions = "release"
keep_versions = 1
[repositories.snapshots]
type = "hosted"
versions = "snapshot"
snapshot_builds_max = 2`

const buildOf = (number) => `1-20260101.1000${String(number).padStart(2, '0')}-${number}`
const idsOf = (artifact, version) =>
  `<groupId>g</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`

export async function openWorld() {
  const disk = temporaryDirectory()
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=128m', 'tmpfs', disk])
  onTestFinished(() => void execFileSync('umount', ['-l', disk]))
  const share = join(disk, 'share')
  const key = join(temporaryDirectory(), 'backup.key')
  const backupIds = () => readdirSync(join(share, 'backups')).sort()

  function configure(home, every) {
    const backup = `directory = "${share}"\nkey_file = "${key}"\nevery = "${every}"\nkeep = ${KEEP}`
    writeFileSync(join(home, 'new.toml'), `${LIMITS}\n[backup]\n${backup}\n`)
    renameSync(join(home, 'new.toml'), join(home, 'aether.toml'))
  }

  function startServer() {
    const home = temporaryDirectory()
    configure(home, '1d')
    return startNode(home, { cwd: home })
  }

  let live = await startServer()
  /** The server of a drill, or the former live server. */
  let other: typeof live | undefined
  /** The jars that no cleanup, purge or deploy may take from the live server. */
  let needed = new Set<string>()
  let newest = { id: '', needed }
  let [releases, builds] = [0, 0]

  const scheduleOf = async (node) => JSON.parse(await node.text('/api/v1/backup')).schedules[0]

  async function deploy(repository, artifact, version, { build = version, needs = [] } = {}) {
    const directory = `/repository/${repository}/g/${artifact}`
    const stem = `${directory}/${version}/${artifact}-${build}`
    const dependencies = needs.map((ids) => `<dependency>${ids}</dependency>`).join('')
    const pom = `<project>${idsOf(artifact, version)}<dependencies>${dependencies}</dependencies></project>`
    await live.deploy(`${stem}.jar`, bytesOf(`${stem}.jar`, JAR_BYTES))
    await live.deploy(`${stem}.pom`, Buffer.from(pom))
    if (build !== version) {
      await live.send('PUT', `${directory}/${version}/maven-metadata.xml`, '<metadata/>')
    }
    return `${stem}.jar`
  }

  const deployLibrary = () => deploy('releases', 'lib', `${++releases}`)
  const deployBuild = () =>
    deploy('snapshots', 'nightly', '1-SNAPSHOT', { build: buildOf(++builds) })

  function recordBackup() {
    newest = { id: backupIds().at(-1), needed: new Set(needed) }
  }

  async function backUp(keep = KEEP) {
    await live.json('backup', 'create', share, '--keep', `${keep}`)
    recordBackup()
  }

  /** Makes a server's schedule due, until it has taken a backup or has said why not. */
  async function passNight(node) {
    const before = backupIds().at(-1)
    configure(node.home, '1s')
    const outcome = async () => {
      const { paused, failure } = await scheduleOf(node)
      return backupIds().at(-1) === before ? (paused ?? failure) : 'backed up'
    }
    await scheduleOf(node)
    await expect.poll(outcome, PATIENCE).toBeDefined()
    const result = await outcome()
    // This interrupts the next backup, if it has begun.
    configure(node.home, '1d')
    await scheduleOf(node)
    await expect.poll(() => readdirSync(join(share, 'locks')), PATIENCE).toEqual([])
    return result
  }

  /** Stops a restore at a missing file, and tries each kind of removal. */
  async function interruptRestore(node) {
    const object = fileOf(join(share, 'objects'), bytesOf([...newest.needed][0], JAR_BYTES))
    renameSync(object, join(disk, 'aside'))
    expect((await node.run('backup', 'restore', share)).exitCode).toBe(1)
    renameSync(join(disk, 'aside'), object)
    for (const line of ['repo cleanup releases', 'delete g:lib:1', 'delete g:lib:1 --purge']) {
      const stderr = expect.stringContaining('aether backup restore')
      expect(await node.run(...line.split(' ')), line).toMatchObject({ exitCode: 1, stderr })
    }
    const trash = await node.json('trash', 'list')
    await purge(node)
    expect(await node.json('trash', 'list')).toEqual(trash)
  }

  const purge = (node) => node.send('POST', '/api/v1/services/artifact-repo/purge', '{"all":true}')

  async function restore(isInterrupted) {
    await other?.server.kill()
    other = await startServer()
    if (isInterrupted) await interruptRestore(other)
    await other.json('backup', 'restore', share)
    expect((await purge(other)).status).toBe(200)
    await checkFiles(other, newest.needed)
  }

  const steps = {
    deployLibrary,
    backUp: () => backUp(),
    drill: () => restore(false),
    interruptedDrill: () => restore(true),
    async deployProduct() {
      const jars = [await deployLibrary(), await deployBuild()]
      const needs = [idsOf('lib', releases), idsOf('nightly', buildOf(builds))]
      jars.push(await deploy('products', 'app', `${releases}`, { needs }))
      for (const jar of jars) needed.add(jar)
    },
    async deployBuilds() {
      const [unused] = [await deployBuild(), await deployBuild(), await deployBuild()]
      const report = await live.json('repo', 'cleanup', 'snapshots')
      expect(await live.digest(unused)).toBe(404)
      const named = [...needed].flatMap((jar) => /nightly-(.*)\.jar/.exec(jar)?.[1] ?? [])
      expect(report.needed.map(({ artifact }) => artifact.split(':')[2])).toEqual(named)
    },
    async cleanUp() {
      for (const name of ['releases', 'snapshots']) await live.json('repo', 'cleanup', name)
    },
    purge: async () => expect((await purge(live)).status).toBe(200),
    async night() {
      expect(await passNight(live)).toBe('backed up')
      recordBackup()
      if (other === undefined) return
      const before = backupIds()
      expect(await passNight(other)).toMatch(/^(restored|superseded)$/)
      expect(backupIds()).toEqual(before)
    },
    /** The former live server keeps running, as one that was only thought to be lost. */
    async recover() {
      await restore(false)
      const former = live
      live = other
      other = former
      needed = new Set(newest.needed)
      await backUp()
    },
    async fullDisk() {
      const version = `${++releases}`
      await deploy('products', 'scratch', version)
      await backUp()
      await live.json('delete', `g:scratch:${version}`, '--purge')
      await backUp()
      const { bavail, bsize } = statfsSync(disk)
      writeFileSync(join(disk, 'ballast'), Buffer.alloc(bavail * bsize))
      expect((await live.run('backup', 'create', share)).exitCode).toBe(1)
      await check()
      await backUp(1)
      rmSync(join(disk, 'ballast'))
    },
    async unmountedDisk() {
      await steps.night()
      renameSync(share, `${share}-away`)
      configure(live.home, '2d')
      await expect.poll(() => scheduleOf(live), PATIENCE).toHaveProperty('failure')
      expect(existsSync(share)).toBe(false)
      renameSync(`${share}-away`, share)
    },
  }

  async function check() {
    expect(backupIds().at(-1)).toBe(newest.id)
    await live.json('backup', 'verify', share)
    await checkFiles(live, needed)
  }

  await live.json('backup', 'create', share, '--key', key)
  await live.json('repo', 'add', 'products', '--type', 'hosted')
  await steps.deployProduct()
  await backUp()
  return { steps, check }
}

/** Downloads the needed jars, and the jar of each listed release. */
async function checkFiles(node, needed) {
  const jars = new Set(needed)
  for (const [repository, name] of Object.entries({ releases: 'lib', products: 'app' })) {
    const directory = `/repository/${repository}/g/${name}`
    const metadata = await node.text(`${directory}/maven-metadata.xml`)
    for (const [, version] of metadata.matchAll(/<version>(.*?)</g)) {
      jars.add(`${directory}/${version}/${name}-${version}.jar`)
    }
  }
  for (const jar of jars) expect(await node.digest(jar), jar).toBe(sha256(bytesOf(jar, JAR_BYTES)))
}
