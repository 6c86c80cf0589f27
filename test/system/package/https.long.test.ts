/**
 * The HTTPS guide on a bare system with the .deb. Pebble and the clients are on another machine.
 * @module-tag full-size
 */
import { hash, X509Certificate } from 'node:crypto'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ROOT } from '../../../scripts/packages.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { isPebbleMissing } from '../../support/fixture/pebble.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { GROUP, Maven } from '../clients/maven.ts'
import { until } from '../hosts/bed.ts'
import { Network } from '../hosts/network.ts'
import { startPebbleOn } from '../hosts/pebble.ts'
import { USER } from './machine.ts'
import { testPackage } from './packages.ts'
import { machineForSuite, manualBlocks, readSettings, SETUP_MS, SUITE } from './steps.ts'

const PAGE = 'platform/https.md'
const URL = 'https://repo.example.com'
const SETTINGS = '/etc/aether/aether.toml'
const PASSWORD = 'her long password'

const [REPOSITORY] = manualBlocks(PAGE, 'For the repository', 'toml')
const [RESTART] = manualBlocks(PAGE, 'For the repository', 'sh')
const [ROUTING] = manualBlocks(PAGE, 'For applications', 'toml')
const [BOTH] = manualBlocks(PAGE, 'For both', 'toml')
const [SEPARATE] = manualBlocks('reference/details/https.md', 'Separate addresses', 'toml')

const BLUEPRINT = `[blueprint]
name = "shop"
min_healthy_time = 0
requires = ["http-routing"]
[slices]
"com.acme:web:1" = 1
[routing]
"shop.example.com/*" = "web"
`

describe('the HTTPS guide', { ...SUITE, skip: SUITE.skip || isPebbleMissing }, () => {
  let network: Network
  let pebble: Awaited<ReturnType<typeof startPebbleOn>>
  let packaged = ''

  beforeAll(async () => {
    network = new Network(temporaryDirectory())
    await network.start(['repo', 'client'], {})
  })
  afterAll(() => network.close())
  const machine = machineForSuite(() => ({ networkOf: network.machine('repo').pid }))
  const client = () => network.machine('client')
  const clientFile = (name) => join(client().directory, name)

  const trustStore = () =>
    `-Djavax.net.ssl.trustStore=${clientFile('trust.p12')} -Djavax.net.ssl.trustStorePassword=secret`

  /** Runs a script on the client, whose programs trust Pebble's root and nothing else. */
  async function onClient(script: string): Promise<string> {
    const env = {
      NODE_EXTRA_CA_CERTS: clientFile('root.pem'),
      CURL_CA_BUNDLE: clientFile('root.pem'),
      JAVA_TOOL_OPTIONS: `${trustStore()} -Duser.home=${client().directory} -XX:TieredStopAtLevel=1`,
    }
    const aether = `aether() { '${process.execPath}' '${ROOT}/bin/aether.mjs' "$@"; }`
    const ran = await client().run(['sh', '-ec', `${aether}\n${script}`], { asRoot: true, env })
    if (ran.code !== 0) throw new Error(`${script}\n${ran.stdout}${ran.stderr}`)
    return ran.stdout
  }

  const untilServed = (url) =>
    until(() => onClient(`curl -fsS ${url}`).then(() => undefined, String))

  /** Writes the guide's lines, with Pebble in place of Let's Encrypt. */
  function configure(lines: string): void {
    machine().write(SETTINGS, `acme_directory = "${pebble.directory}"\n${lines}${packaged}`)
  }

  async function signInWithChromium(url: string): Promise<void> {
    const intermediate = await onClient('curl -fsSk https://localhost:15000/intermediates/0')
    const key = new X509Certificate(intermediate).publicKey.export({ type: 'spki', format: 'der' })
    const executablePath = clientFile('chromium')
    const program = '$(command -v chromium-headless-shell || command -v chromium)'
    const script = `#!/bin/sh\nexec ${client().prefix.join(' ')} ${program} "$@"\n`
    writeFileSync(executablePath, script, { mode: 0o755 })
    // Chromium has no option for a root, but can trust the key that has signed a certificate.
    const args = [`--ignore-certificate-errors-spki-list=${hash('sha256', key, 'base64')}`]
    const browser = await chromium.launch({ executablePath, args: [...args, '--disable-gpu'] })
    onTestFinished(() => browser.close())
    const page = await browser.newPage()
    page.setDefaultTimeout(SETUP_MS / 10)
    await page.goto(url)
    await page.getByLabel('User name').fill('ann')
    await page.getByLabel('Password').fill(PASSWORD)
    await page.keyboard.press('Enter')
    await page.getByText(`<url>${url}/repository/public</url>`).first().waitFor()
  }

  /** Signs in, sets up the builds, and deploys and downloads a file. */
  async function useRepository(url: string, version: string, withBuilds = rounds(false, true)) {
    await untilServed(`${url}/health/ready`)
    const status = `curl -s -o /dev/null -w '%{http_code}' ${url}/repository/releases/`
    expect(await onClient(status)).toBe('401')
    const snippet = await onClient(`export AETHER_SERVER=${url}
      rm -rf .m2 .gradle
      echo '${PASSWORD}' | aether login --user ann >&2
      export AETHER_TOKEN=$(aether token create builds-${version} --role deploy)
      echo ${version} >notes.txt
      aether deploy notes.txt --group com.acme --artifact notes --version ${version} >&2
      curl -fsS -u :$AETHER_TOKEN ${url}/repository/public/com/acme/notes/${version}/notes-${version}.txt |
        cmp - notes.txt
      aether setup maven --write >&2
      aether setup gradle --write`)
    for (const folder of ['.m2', '.gradle']) await onClient(`grep -rF ${url}/repository/ ${folder}`)
    if (withBuilds) await runBuilds(url, version, snippet)
    await signInWithChromium(url)
  }

  /** Deploys a version with Maven, and builds against it with Gradle. */
  async function runBuilds(url: string, version: string, snippet: string): Promise<void> {
    const maven = new Maven(temporaryDirectory(), url)
    const library = maven.project({ 'pom.xml': maven.pom({ artifactId: 'lib', version }) })
    await onClient(`cd ${library}; mvn -B -Dmaven.repo.local=${maven.localRepository()} deploy`)
    const [repositories] = /^ {2}repositories \{.*?^ {2}\}/ms.exec(snippet)!
    const build = maven.project({
      'settings.gradle': '',
      'build.gradle': `apply plugin: 'java'\n${repositories}
        dependencies { implementation '${GROUP}:lib:${version}' }`,
      'src/main/java/App.java': 'class App {}',
    })
    expect(await onClient(`cd ${build}; gradle-current --no-daemon build`)).toContain('SUCCESSFUL')
  }

  async function install(): Promise<void> {
    pebble = await startPebbleOn(client())
    await client().administer(
      'keytool -importcert -noprompt -file root.pem -keystore trust.p12 -storepass secret',
    )
    expect(await new Maven(temporaryDirectory(), '').fetchPlugins()).toMatchObject({ code: 0 })
    appendFileSync(machine().path('/etc/hosts'), `${client().address} ${client().hostname}\n`)
    machine().write('/etc/ssl/pebble.pem', pebble.apiCertificate)
    const trust = '[Service]\nEnvironment=NODE_EXTRA_CA_CERTS=/etc/ssl/pebble.pem\n'
    machine().write('/etc/systemd/system/aether.service.d/ca.conf', trust)
    await machine().install(await testPackage('deb'))
    packaged = readSettings(machine())
  }

  test('two lines and a restart lead to Maven, Gradle, login and the console on port 443', async () => {
    await install()
    expect(REPOSITORY.trim().split('\n')).toHaveLength(2)
    configure(REPOSITORY)
    expect(await machine().run(RESTART, USER)).not.toContain('warning')
    await untilServed(`${URL}/health/ready`)
    const link = await machine().run(
      `sudo aether grant group:developers deploy >/dev/null 2>&1
      sudo aether user add ann --member-of developers 2>/dev/null`,
      USER,
    )
    await onClient(`echo '${PASSWORD}' | aether login --link '${link}'`)
    await useRepository(URL, '1', true)
    expect(pebble.log.orders).toBe(1)
    expect(await onClient(`curl -sS -w '%{redirect_url}' repo.example.com/a`)).toContain(`${URL}/a`)
    for (const port of [8000, 8080]) {
      await expect(onClient(`curl -sS repo.example.com:${port}`)).rejects.toThrow('(7)')
    }
    const { output } = await machine().try('sudo aether doctor', USER)
    expect(output).toMatch(/ok\b.*repository .*certificate/)
  })

  test('the two parts of the guide together are refused, with both ways out', async () => {
    configure(REPOSITORY + ROUTING)
    const { code, output } = await machine().try(RESTART, USER)
    expect(code).toBe(2)
    expect(output).toMatch(/ 443 .* 8443\b.*host in \[routing]/)
    await onClient(`curl -fsS ${URL}/health/ready`)
  })

  test('beside an application, the repository works on port 8443', async () => {
    const server = network.machine('repo').address
    appendFileSync(clientFile('etc/hosts'), `${server} shop.example.com\n`)
    configure(BOTH + ROUTING)
    machine().write(
      `/home/${USER}/web.jar`,
      await moduleJarOf('export default () => new Response("hi")'),
    )
    machine().write(`/home/${USER}/shop.toml`, BLUEPRINT)
    await machine().run(`${RESTART}
      aether deploy /home/${USER}/web.jar --group com.acme --artifact web --version 1
      aether blueprint apply /home/${USER}/shop.toml`)
    await untilServed('https://shop.example.com/')
    expect(await machine().run('aether blueprint status shop')).toContain(
      'https://shop.example.com/',
    )
    await renew()
    expect(pebble.log.text).toContain('http://repo.example.com:80/.well-known/acme-challenge/')
    await useRepository(`${URL}:8443`, '2')
  })

  test('with an address of its own, it works on port 443 beside the application', async () => {
    const { address } = network.machine('repo')
    const own = address.replace(/\d+$/, '100')
    await network.machine('repo').administer(`ip addr add ${own}/24 dev eth0`)
    const names = readFileSync(clientFile('etc/hosts'), 'utf8').replace(/^.*repo\.example.*$/m, '')
    writeFileSync(clientFile('etc/hosts'), `${own} repo.example.com\n${names}`)
    configure(SEPARATE.replace('203.0.113.2', own).replace('203.0.113.1', address))
    await machine().run(`sudo systemctl stop aether; ${RESTART}`, USER)
    await untilServed('https://shop.example.com/')
    await renew()
    await useRepository(URL, '3')
  })

  async function renew(): Promise<void> {
    const { certificates } = pebble.log
    await machine().run('sudo aether route renew-certificate repo.example.com', USER)
    await until(() => (pebble.log.certificates > certificates ? undefined : 'it is not renewed'))
  }
})
