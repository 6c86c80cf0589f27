/** Starts this version on the data directory or the backup that a release wrote. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse, stringify } from 'smol-toml'
import { onTestFinished } from 'vitest'
import { killRunner } from '../../src/platform/runner/start.process.ts'
import { Admin } from '../backup/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { findRelease, unpackReleasedSample } from '../support/fixture/released.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Actor, startCompany } from './access/fixture.ts'

export async function openReleasedData(version: string) {
  const directory = temporaryDirectory()
  const data = unpackReleasedSample(version, 'data', directory)
  const { admin, router, httpsPort } = await start(await readSettings(directory), data)
  return { admin: new Actor(admin.url, findRelease(version).adminToken), router, httpsPort }
}

export async function restoreReleasedBackup(version: string): Promise<Actor> {
  const { admin: fresh } = await start({})
  unpackReleasedSample(version, 'backup', fresh.home)
  await new Admin(fresh.url, fresh.token, fresh.home).untilBackupsWork()
  await fresh.ok('backup verify backup --key backup.key')
  await fresh.ok('backup restore backup --key backup.key --take-over')
  return new Actor(fresh.url, findRelease(version).adminToken)
}

/** Returns the SHA-256 of a file below `/repository/`, or the status of a failed download. */
export function digestOf({ url, token, home }: Actor, file: string) {
  return new Admin(url, token, home).digest(`/repository/${file}`)
}

/** Reads a sample's settings, with absolute paths and a free port for the cluster. */
async function readSettings(directory: string) {
  const [file, key] = [join(directory, 'aether.toml'), join(directory, 'encryption.key')]
  if (!existsSync(file)) return existsSync(key) ? { encryption_key_file: key } : {}
  const text = readFileSync(file, 'utf8')
    .replaceAll('_file = "', `_file = "${directory}/`)
    .replace(/(?<=127\.0\.0\.1:)\d+/, `${await freePort()}`)
  return parse(text)
}

/** Starts a node offline, because anything may listen on the port of a former upstream. */
async function start(settings: object, data?: string) {
  const routing = { port: await freePort() }
  if (settings.routing?.acme) {
    const directory = `https://127.0.0.1:${await freePort()}/dir`
    Object.assign(routing, { acme: true, acme_directory: directory, https_port: await freePort() })
  }
  const toml = stringify({ ...settings, offline: true, routing })
  const { server, admin } = await startCompany(toml, { data, port: await freePort() })
  onTestFinished(async () => {
    await server.kill()
    await killRunner(server.data)
  })
  return { admin, router: `http://127.0.0.1:${routing.port}`, httpsPort: routing.https_port }
}
