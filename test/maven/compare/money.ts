/** Two releases of a small library, and the services that use it. */
import { join } from 'node:path'
import { jarOf } from '../../support/fixture/jar.ts'
import { compile } from './fixture.ts'

export const MONEY = 'com.acme:money'

const OLD_MONEY = `package com.acme.money;

/**
 * An amount in cents. <img src="x" onerror="alert(1)">
 */
public final class Money implements Comparable<Money> {
  private final long cents;

  public Money(long cents) {
    this.cents = cents;
  }

  public Money times(int factor) {
    return new Money(cents * factor);
  }

  public double toDouble() {
    return cents / 100.0;
  }

  public String format() {
    return cents / 100 + " €";
  }

  @Override
  public int compareTo(Money other) {
    return Long.compare(cents, other.cents);
  }
}

class Rounding {}
`

const NEW_MONEY = OLD_MONEY.replace('int factor', 'long factor')
  .replace('double toDouble', 'long cents')
  .replace(' / 100.0', '')
  .replace('public String format', 'String format')

export const SOURCE = 'com/acme/money/Money.java'

/** The class of each dependent, and the expression with which it uses the library. */
const DEPENDENTS = {
  'com.acme:checkout:3.2': ['Cart', 'money.times(2)'],
  'com.acme:catalog:1.8': ['Price', 'money.compareTo(money)'],
  'org.payroll:salaries:5.0': ['Payslip', 'money.toDouble()'],
}

function idsOf(name: string): string {
  const [groupId, artifactId, version] = name.split(':')
  return `<groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version>`
}

/** Returns the files of a release by their endings. */
export async function releaseOf(name: string, dependency: string, classes, sources = {}) {
  const pom = `<project>${idsOf(name)}<dependencies><dependency>${idsOf(dependency)}</dependency></dependencies></project>`
  const [groupId, artifactId, version] = name.split(':')
  const embedded = `META-INF/maven/${groupId}/${artifactId}/pom`
  const properties = `groupId=${groupId}\nartifactId=${artifactId}\nversion=${version}\n`
  return {
    '.jar': await jarOf(
      [],
      [...classes, [`${embedded}.xml`, pom], [`${embedded}.properties`, properties]],
    ),
    '-sources.jar': await jarOf([], Object.entries(sources)),
    '.pom': pom,
  }
}

/** Returns the releases by their coordinates. */
export async function buildMoney(directory: string) {
  const callers = Object.values(DEPENDENTS).map(([name, use]) => [
    `app/${name}.java`,
    `package app;\nclass ${name} { Object use(com.acme.money.Money money) { return ${use}; } }\n`,
  ])
  const old = await compile(join(directory, 'old'), {
    [SOURCE]: OLD_MONEY,
    ...Object.fromEntries(callers),
  })
  const now = await compile(join(directory, 'new'), { [SOURCE]: NEW_MONEY })
  const below = (prefix) => old.filter(([path]) => path.startsWith(prefix))
  const releases = {
    [`${MONEY}:1.4`]: await releaseOf(`${MONEY}:1.4`, 'org.lib:text:2.0', below('com/'), {
      [SOURCE]: OLD_MONEY,
    }),
    [`${MONEY}:2.0`]: await releaseOf(`${MONEY}:2.0`, 'org.lib:text:2.1', now, {
      [SOURCE]: NEW_MONEY,
    }),
  }
  for (const [name, [className]] of Object.entries(DEPENDENTS)) {
    releases[name] = await releaseOf(
      name,
      `${MONEY}:1.4`,
      below(`app/${className}`),
      Object.fromEntries(callers),
    )
  }
  return releases
}

export async function deployReleases(url: string, token: string, releases): Promise<void> {
  const headers = { Authorization: `Bearer ${token}` }
  for (const [name, files] of Object.entries(releases)) {
    const [groupId, artifactId, version] = name.split(':')
    const repository = version.endsWith('SNAPSHOT') ? 'snapshots' : 'releases'
    const stem = `${groupId.replaceAll('.', '/')}/${artifactId}/${version}/${artifactId}-${version}`
    for (const [ending, body] of Object.entries(files)) {
      const response = await fetch(`${url}/repository/${repository}/${stem}${ending}`, {
        method: 'PUT',
        headers,
        body,
      })
      if (!response.ok) throw new Error(await response.text())
    }
  }
}
