/** A node with a proxy, and small libraries to release on it. */
import { join } from 'node:path'
import { jarOf } from '../../support/fixture/jar.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { propertiesOf } from '../advisories/contents/fixture.ts'
import { indexed, openTestNode } from '../advisories/osv/fixture.ts'
import { pomOf, stemOf } from '../search/on-nodes/fixture.ts'
import { compile } from './fixture.ts'
import { deployReleases } from './money.ts'

export let node: Awaited<ReturnType<typeof openTestNode>>
export let upstream: Upstream

export async function start() {
  node = await openTestNode()
  upstream = await Upstream.start()
  await node.json('repo', 'add', 'central', '--url', upstream.url)
}

export const stop = () => Promise.all([node.close(), upstream.close()])

export async function compileAll(directory, sources) {
  const files = Object.entries(sources).map(([name, body]) => [
    `${name.replaceAll('.', '/')}.java`,
    `${name.replace(/(.*)\./, 'package $1; public class ')} ${body}`,
  ])
  const classes = await compile(join(node.directory, directory), Object.fromEntries(files))
  return Object.fromEntries(
    classes.map((it) => [/(?:relocated\/)?\w+(?=\.class)/.exec(it[0])[0], it]),
  )
}

export const markOf = (name) => Object.entries(propertiesOf(name))
export const below = (directory, [path, bytes]) => [`${directory}/${path}`, bytes]
export const pomNeeding = (name, needs, more = '') =>
  pomOf(name, { needs }).replaceAll('</dependency>', `${more}$&`)

export function build(name, files, pom = pomOf(name)) {
  const [[path]] = markOf(name)
  return jarOf([], [...files, ...markOf(name), [path.replace('.properties', '.xml'), pom]])
}

export const deploy = (name, files) => deployReleases(node.urlOf(), node.token, { [name]: files })

export async function release(name, files, needs = [], pom = pomNeeding(name, needs)) {
  const jar = await build(name, files, pom)
  await deploy(name, { '.jar': jar, '.pom': pom })
  return jar
}

/** Offers a library upstream, and downloads the files with these endings as a build would. */
export async function proxy(name, files, endings = ['.pom', '.jar'], pom = pomOf(name)) {
  const jar = await build(name, files, pom)
  upstream.answer(`${stemOf(name)}.jar`, { body: jar })
  upstream.answer(`${stemOf(name)}.pom`, { body: pom })
  for (const ending of endings)
    await node.send('GET', `/repository/public/${stemOf(name)}${ending}`)
  return jar
}

export async function local(name, files, pom?) {
  return node.write(`${name.split(':').slice(1).join('-')}.jar`, await build(name, files, pom))
}

export async function gate(args, token = node.token, failOn = 'dependents') {
  await indexed(node)
  const { exitCode, stdout, stderr } = await node.runAs(
    token,
    '--json',
    'diff',
    ...args,
    '--fail-on',
    failOn,
  )
  const result = JSON.parse(stdout)
  const releases = result.dependents?.releases ?? []
  const byName = Object.fromEntries(releases.map((it) => [it.dependent.split(':')[1], it]))
  const statuses = Object.fromEntries(Object.entries(byName).map(([name, it]) => [name, it.status]))
  const answers = Object.fromEntries(Object.entries(byName).map(([name, it]) => [name, it.answer]))
  return { ...result, exitCode, stderr, byName, statuses, answers }
}

export const breakingGate = (...args) => gate(args, node.token, 'breaking')

/** Offers a library upstream. Builds have downloaded only version 1. */
export const offer = (name, files, needs = [], more = '') =>
  proxy(name, files, name.endsWith(':1') ? undefined : [], pomNeeding(name, needs, more))

export const managing = (names, more = '') =>
  `<dependencyManagement>${/<dependencies>.*<\/dependencies>/s.exec(pomNeeding('g:a:1', names, more))[0]}</dependencyManagement>`
export const importing = (bom) => managing([bom], '<type>pom</type><scope>import</scope>')
export const parentPom = (name, more) => pomOf(name, { more: `<packaging>pom</packaging>${more}` })
export const releaseWith = (name, files, options) => release(name, files, [], pomOf(name, options))
export const upgrade = (...args) => gate([...args, '--from-used'], node.token, 'may-break')
