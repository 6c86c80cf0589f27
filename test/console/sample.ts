/** Artifacts as a company has them, for the console's tests and screenshots, and `npm run dev`. */
import { jarOf } from '../support/fixture/jar.ts'

export const LEDGER = 'com.acme.payments:ledger-client'
export const LEDGER_VERSIONS = ['1.2.0', '1.9.3', '1.10.0', '2.0.0-rc1', '2.0.0', '2.1.0']

export const LICENCE = '<licenses><license><name>Apache-2.0</name></license></licenses>'

export const ABOUT_LEDGER = `<name>Ledger client</name>
  <description>Books payments and reads account balances, with retries and idempotency keys.</description>
  <url>https://wiki.example.com/ledger</url>
  <scm><url>https://git.example.com/ledger</url></scm>${LICENCE}`

/** `inner` is further XML; `dependencies` are coordinates, each perhaps with a scope at its end. */
export function pomOf(
  coordinates: string,
  inner = '',
  dependencies: readonly string[] = [],
): string {
  const fields = (text: string) =>
    text
      .split(':')
      .map((value, at) => [['groupId', 'artifactId', 'version', 'scope'][at], value])
      .map(([name, value]) => `<${name}>${value}</${name}>`)
      .join('')
  const listed = dependencies.map((each) => `<dependency>${fields(each)}</dependency>`).join('')
  return `<project xmlns="http://maven.apache.org/POM/4.0.0"><modelVersion>4.0.0</modelVersion>
    ${fields(coordinates)}${inner}<dependencies>${listed}</dependencies></project>`
}

/** The path of a version's files, up to the end that tells them apart. */
export function stemOf(coordinates: string): string {
  const [groupId, artifactId, version] = coordinates.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}/${version}/${artifactId}-${version}`
}

/** `files` are by the ends of their names, such as `.jar`. */
export async function deploy({ url, token }, coordinates: string, files: object): Promise<void> {
  const repository = coordinates.endsWith('SNAPSHOT') ? 'snapshots' : 'releases'
  for (const [ending, body] of Object.entries(files)) {
    const path = `${repository}/${encodeURI(stemOf(coordinates))}${ending}`
    const headers = { Authorization: `Bearer ${token}` }
    const answer = await fetch(`${url}/repository/${path}`, { method: 'PUT', headers, body })
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`)
  }
}

export function ledgerJar(version: string): Promise<Buffer> {
  return jarOf([], [['com/acme/payments/LedgerClient.class', version.padEnd(48_000)]])
}

export async function deploySample(deployer): Promise<void> {
  const money = 'com.acme.commons:money:3.4.1'
  await deploy(deployer, money, {
    '.jar': await jarOf([], [['com/acme/commons/Money.class', '']]),
    '.pom': pomOf(money, `<description>Amounts, currencies and rounding.</description>${LICENCE}`),
  })
  const page = '<!doctype html><title>API</title><h1>Class LedgerClient</h1>'
  const javadoc = await jarOf([], [['index.html', page]])
  const sources = await jarOf(
    [],
    [['com/acme/payments/LedgerClient.java', 'class LedgerClient {}']],
  )
  const needed = [
    money,
    'org.slf4j:slf4j-api:2.0.16',
    'org.junit.jupiter:junit-jupiter:5.11.3:test',
  ]
  for (const version of LEDGER_VERSIONS) {
    await deploy(deployer, `${LEDGER}:${version}`, {
      '.jar': await ledgerJar(version),
      '-sources.jar': sources,
      '-javadoc.jar': javadoc,
      '.pom': pomOf(`${LEDGER}:${version}`, ABOUT_LEDGER, needed),
    })
  }
  for (const [coordinates, ledger] of [
    ['com.acme.shop:checkout:5.0.2', '2.1.0'],
    ['com.acme.shop:refunds:0.9-SNAPSHOT', '1.10.0'],
  ]) {
    await deploy(deployer, coordinates, {
      '.jar': await jarOf([], []),
      '.pom': pomOf(coordinates, '', [`${LEDGER}:${ledger}`]),
    })
  }
}
