import { expect, test } from 'vitest'
import { readMavenCommand } from '../../../../src/build-tools/maven-command.ts'
import { DeployTargets } from '../../../../src/build-tools/maven-deploy-targets.ts'
import { MavenProject } from '../../../../src/build-tools/maven-project.ts'
import { planMaven } from '../../../../src/cli/commands/stage/maven-plan.ts'
import { pomOf } from '../../../maven/dependencies/poms.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Maven } from '../../../system/clients/maven.ts'

const OURS = 'https://repo.test/repository'
const STAGE = `${OURS}/stage-0123456789ab`
const PAYROLL = `${STAGE}-in/payroll`

const to = (url) =>
  `<distributionManagement><repository><url>${url}</url></repository></distributionManagement>`
const inProfile = (xml) => `<profiles><profile><id>hr</id>${xml}</profile></profiles>`

async function plan(project, line = 'mvn deploy', repository = undefined) {
  const payroll = pomOf('com.acme:hr:1', { xml: to(`${OURS}/payroll`) })
  const home = new Maven(temporaryDirectory(), '').project({
    'pom.xml': pomOf('com.acme:shop:1', project),
    'hr/pom.xml': payroll,
    '.m2/repository/com/acme/hr/1/hr-1.pom': payroll,
  })
  const env = { HOME: home, MAVEN_OPTS: `-Duser.home=${home}` }
  const { value: command } = await readMavenCommand({ words: line.split(' '), env }, home)
  const modules = await new MavenProject(command, async () => undefined).modules([command.pomFile])
  const targets = modules.map((module) => new DeployTargets(module, command.properties, []))
  const target = { url: STAGE, repository, isExplicit: !!repository, destinations: ['payroll'] }
  return planMaven(target, targets, !command.isMaven)
}

const VARIABLE = { xml: to(`${OURS}/\${name}`), properties: { name: 'releases' } }
const TWO = { xml: `${to(`${OURS}/releases`)}<modules><module>hr</module></modules>` }
const PROFILE = { xml: to(`${OURS}/payroll`) + inProfile(to(`${OURS}/releases`)) }

test.each([
  ['no repository', STAGE, {}],
  ['another server', STAGE, { xml: to('https://old.test/repository/libs') }],
  ["a third party's parent", STAGE, { parent: 'org.boot:starter:3' }],
  ['an old URL', PAYROLL, { xml: to('https://repo.test/nexus/content/repositories/Payroll/') }],
  ['another host name', PAYROLL, { xml: to('https://alias.test/artifactory/payroll') }],
  ['a stored parent', PAYROLL, { parent: 'com.acme:hr:1' }],
  ['a property', PAYROLL, VARIABLE, 'mvn -Dname=payroll'],
  ['its own redirect', PAYROLL, VARIABLE, `mvn -DaltDeploymentRepository=a::${OURS}/payroll`],
  ['an inactive profile', PAYROLL, PROFILE],
  ['an active profile', undefined, PROFILE, 'mvn -Pci,hr'],
  ['a property that a script may set', undefined, VARIABLE, 'make'],
  ['a circular property', undefined, { xml: to(`\${a}`), properties: { a: `\${a}\${a}` } }],
  ['an unknown parent of its own', undefined, { parent: 'com.acme:unknown:1' }],
  ['two repositories', undefined, TWO],
  ['two repositories and --repository', undefined, TWO, 'mvn', 'releases'],
  ['one repository and --repository', STAGE, VARIABLE, 'mvn', 'candidates'],
])('a project with %s is redirected to %s', async (_, url, project, line, repository) => {
  expect((await plan(project, line, repository)).redirectUrl).toBe(url)
})

test.each([
  ['central-publishing-maven-plugin', '', ['another server']],
  ['nexus-staging-maven-plugin', '<nexusUrl>https://a:secret@old.test</nexusUrl>', ['old.test']],
  ['nexus-staging-maven-plugin', '<nexusUrl>https://repo.test/</nexusUrl>', []],
  ['maven-deploy-plugin', '<url>file:///tmp/fixtures</url>', []],
])('%s with %s is announced for %j', async (name, configuration, hosts) => {
  const plugin = `<artifactId>${name}</artifactId><configuration>${configuration}</configuration>`
  const xml = inProfile(`<build><plugins><plugin>${plugin}</plugin></plugins></build>`)
  expect((await plan({ xml }, 'mvn release:perform')).warnings).toEqual(
    hosts.map((host) => `${name} may publish to ${host}, which bypasses the stage.`),
  )
})

test('replacing the repository of a project by the default destination is announced', async () => {
  const project = { xml: to('https://alias.test/repository/private') }
  expect((await plan(project)).warnings).toEqual([
    expect.stringContaining("on alias.test, but the stage will be published to 'releases'"),
  ])
  expect((await plan(project, 'mvn deploy', 'payroll')).warnings).toEqual([])
})
