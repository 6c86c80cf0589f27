/** Extends the console's sample with real classes and sources, a finding and an application. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deploy, deploySample, pomOf } from '../../console/sample.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import type { DevNode } from '../node.ts'
import { prebuiltJarOf, REFUNDS, SOURCES } from './libraries.ts'

/** An invented vulnerability in the library that all the others use. */
const ADVISORY = {
  id: 'ACME-2026-0001',
  modified: new Date().toISOString(),
  summary: 'Sample advisory: Money.times overflows and turns a charge into a refund',
  database_specific: { severity: 'HIGH' },
  affected: [
    {
      package: { ecosystem: 'Maven', name: 'com.acme.commons:money' },
      ranges: [{ type: 'ECOSYSTEM', events: [{ introduced: '0' }, { fixed: '3.4.2' }] }],
    },
  ],
}

export async function deployCompany(node: DevNode): Promise<void> {
  await deploySample(node, jarsOf)
  await deploy(node, REFUNDS, {
    ...(await jarsOf(REFUNDS)),
    '.pom': pomOf(REFUNDS, '', SOURCES[REFUNDS]!.uses),
  })
  const advisories = await jarOf(undefined, [[`${ADVISORY.id}.json`, JSON.stringify(ADVISORY)]])
  writeFileSync(join(node.directory, 'advisories.zip'), advisories)
  await node.run('advisories', 'update', 'advisories.zip')
}

async function jarsOf(coordinates: string) {
  return {
    '.jar': readFileSync(prebuiltJarOf(coordinates)),
    '-sources.jar': await jarOf([], Object.entries(SOURCES[coordinates]!.files)),
  }
}

export async function startStorefront(node: DevNode): Promise<void> {
  const project = join(node.directory, 'storefront')
  cpSync(join(import.meta.dirname, 'storefront'), project, { recursive: true })
  await node.run('slice', 'build', project)
  await node.run('deploy', 'storefront-1.0.0.jar')
  await node.run('blueprint', 'apply', join(project, 'shop.toml'))
}
