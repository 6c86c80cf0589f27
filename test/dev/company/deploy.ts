/** Gives a node the sample's libraries, their advisories, a proxy and an application. */
import { hash } from 'node:crypto'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deploy, pomOf, stemOf } from '../../console/sample.ts'
import { affected, exportOf, record } from '../../maven/advisories/osv/osv.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import type { DevNode } from '../node.ts'
import { PROXY } from './downloads.ts'
import { MONEY, prebuiltJarOf, SOURCES, TEMPLATES, THIRD_PARTY } from './libraries.ts'

/** Invented vulnerabilities. */
const ADVISORIES = [
  record('ACME-2026-0001', 'HIGH', [affected(MONEY, 'introduced 0', 'fixed 3.4.2')], {
    summary: 'Sample advisory: Money.times overflows and turns a charge into a refund',
  }),
  record('ACME-2026-0002', 'CRITICAL', [affected(TEMPLATES, 'introduced 0', 'fixed 1.5.0')], {
    summary: 'Sample advisory: Templates.evaluate reveals system properties',
  }),
  record('ACME-2026-0003', 'LOW', [affected(TEMPLATES, 'introduced 0', 'fixed 1.5.0')], {
    summary: 'Sample advisory: an empty value makes Templates.evaluate throw',
  }),
]

/** The console's pages that `npm run dev` suggests, by the question that each answers. */
export const TOUR = {
  'What is vulnerable?': '/findings',
  'What would its fix break?': '/compare/org.example/templates?from=in+use&to=1.5.0',
  'Why this version?': '/artifacts/com.acme.shop/checkout/5.0.2?tab=dependencies',
}

export async function deployCompany(node: DevNode): Promise<void> {
  const all = Object.keys(SOURCES)
  const proxied = all.filter((name) => name.startsWith(THIRD_PARTY))
  await addProxy(node, proxied)
  for (const name of all.filter((it) => !proxied.includes(it))) {
    await deploy(node, name, await filesOf(name))
  }
  writeFileSync(join(node.directory, 'advisories.zip'), await exportOf(ADVISORIES))
  await node.run('advisories', 'update', 'advisories.zip')
}

/** Serves the libraries from this process until it ends, and has a new proxy cache them. */
async function addProxy(node: DevNode, libraries: readonly string[]): Promise<void> {
  const upstream = await Upstream.start()
  const paths: string[] = []
  const serve = (path: string, body: Buffer | string) => {
    upstream.answer(path, { body })
    upstream.answer(`${path}.sha1`, { body: hash('sha1', body) })
    paths.push(path)
  }
  for (const name of libraries) {
    for (const [ending, body] of Object.entries(await filesOf(name)))
      serve(stemOf(name) + ending, body)
  }
  for (const [artifactId, names] of Map.groupBy(libraries, (name) => name.split(':')[1])) {
    const versions = names.map((name) => `<version>${name.split(':')[2]}</version>`).join('')
    serve(
      `${THIRD_PARTY.replaceAll('.', '/')}/${artifactId}/maven-metadata.xml`,
      `<metadata><groupId>${THIRD_PARTY}</groupId><artifactId>${artifactId}</artifactId>
        <versioning><versions>${versions}</versions></versioning></metadata>`,
    )
  }
  await node.request('/api/v1/services/artifact-repo/add-repository', {
    name: PROXY,
    type: 'proxy',
    url: upstream.url,
  })
  await Promise.all(paths.map((path) => node.request(`/repository/public/${path}`)))
}

async function filesOf(coordinates: string) {
  const { files, uses, about } = SOURCES[coordinates]!
  const javadoc = `<!doctype html><title>API</title><h1>The API of ${coordinates}</h1>`
  return {
    '.jar': readFileSync(prebuiltJarOf(coordinates)),
    '-sources.jar': await jarOf([], Object.entries(files)),
    '-javadoc.jar': await jarOf([], [['index.html', javadoc]]),
    '.pom': pomOf(coordinates, about, uses),
  }
}

export async function startStorefront(node: DevNode): Promise<void> {
  const project = join(node.directory, 'storefront')
  cpSync(join(import.meta.dirname, 'storefront'), project, { recursive: true })
  await node.run('slice', 'build', project)
  await node.run('deploy', 'storefront-1.0.0.jar')
  await node.run('blueprint', 'apply', join(project, 'shop.toml'))
}
