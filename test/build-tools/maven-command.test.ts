import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readMavenCommand } from '../../src/build-tools/maven-command.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Maven } from '../system/clients/maven.ts'

const settingsOf = (name) => `<settings><localRepository>${name}</localRepository></settings>`

/** Reads a command in a directory that is also the user's home. */
function read(command, files = {}, { env = {}, below = '' } = {}) {
  const home = new Maven(temporaryDirectory(), '').project({
    '.m2/settings.xml': settingsOf('default'),
    'shop/.m2/settings.xml': settingsOf('wanted'),
    'shop/own file.xml': settingsOf('wanted'),
    'shop/web/pom.xml': '<project/>',
    'own.xml': settingsOf('wanted'),
    ...files,
  })
  const variables = { HOME: home, JAVA_TOOL_OPTIONS: `-Duser.home=${home}`, ...env }
  return readMavenCommand({ words: command.split(' '), env: variables }, join(home, below))
}

const CONFIG = { 'shop/.mvn/maven.config': `--settings=\${session.rootDirectory}/own file.xml\r\n` }
const OLD_MAVEN = { 'old/bin/mvn': 'classworlds', 'old/conf/settings.xml': '<settings/>' }

test.each([
  ['mvn -sown.xml'],
  ['mvn -s=own.xml'],
  ['mvn -settings own.xml'],
  ['mvn -fae -f shop/web', CONFIG],
  ['mvn --file shop/web/pom.xml', CONFIG],
  ['mvn deploy', CONFIG, { below: 'shop/web' }],
  ['mvn -Duser.home=shop'],
  ['mvn package', { '.mvn/jvm.config': '-Xmx1g -Duser.home=shop' }],
  ['mvn verify', { '.mavenrc': 'echo hello; MAVEN_OPTS="-Duser.home=$HOME/shop"' }],
  ['mvn -s .m2/settings.xml', {}, { env: { MAVEN_ARGS: '-s own.xml' } }],
  ['old/bin/mvn -s own.xml', OLD_MAVEN, { env: { MAVEN_ARGS: '-s .m2/settings.xml' } }],
])('%s finds the settings that Maven uses', async (command, files, options) => {
  expect((await read(command, files, options)).value.userSettings.text).toContain('wanted')
})

test.each([
  ['mvn -s nosuch.xml', 'nosuch.xml', {}],
  ['mvn -gs nosuch.xml', 'nosuch.xml', {}],
  [`mvn -s \${unknown}/own.xml`, 'undefined property', {}],
  ['mvn', 'cannot be read', { '.m2/settings.xml': '<settings><servers></settings>' }],
  ['mvn', 'MAVEN_ARGS in a mavenrc', { '.mavenrc': 'MAVEN_ARGS="-s own.xml"' }],
])('%s stops with "%s"', async (command, message, files) => {
  expect((await read(command, files)).error.message).toContain(message)
})

test('a copy keeps text that looks like a comment', async () => {
  const files = { 'own.xml': settingsOf('<![CDATA[a<!--b]]><!-- c -->').replace(/>$/, ' >') }
  expect((await read('mvn -s own.xml', files)).value.userSettings.text).toBe(
    settingsOf('a&lt;!--b'),
  )
})
