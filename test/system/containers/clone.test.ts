/** `docker build` and `docker compose up` in a fresh clone. No image is pulled. */
import { randomUUID } from 'node:crypto'
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { copyTrackedFiles, installNode, OLDEST_NODE } from '../../support/fixture/fresh-machine.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { ROOT } from '../deploy/tools.ts'
import { composeIn, docker, run, settingsWithExamples } from './docker.ts'

const MINUTE = 60_000
const PATIENCE = { timeout: 2 * MINUTE, interval: 1_000 }
const FILE = '/repository/releases/com/acme/app/1.0/app-1.0.jar'
const TOKEN = /aether_[\w-]{20,}/

const BASE = `aether-test-base:trixie-${OLDEST_NODE.node}`
const BUILT = `aether-test-${randomUUID()}`

/** The test's engine has no default bridge, so the build uses the machine's network. */
const OVERRIDE = `services:
  aether:
    build: { context: ., network: host, args: { BASE: ${BASE} } }
    ports: !override ["127.0.0.1::8080"]
`

let clone: string

beforeAll(async () => {
  clone = await copyTrackedFiles()
  if ((await docker(`images --quiet ${BASE}`)) === '') await buildBase()
  await docker(`build --network host --build-arg BASE=${BASE} --tag ${BUILT} .`, { cwd: clone })
}, 30 * MINUTE)

afterAll(() => docker(`image rm --force --no-prune ${BUILT}`))

test("the manual's docker run line serves deploys, stops immediately and keeps the data", async () => {
  const name = `aether-${randomUUID()}`
  const manual = readFileSync(join(ROOT, 'docs/operate/containers.md'), 'utf8')
  const line = /^docker (run .*) aether$/m
    .exec(manual.replaceAll(/ \\\n */g, ' '))[1]
    .replaceAll(/ aether(?=[ :])/g, ` ${name}`)
    .replace('8080:8080', '127.0.0.1::8080')
  await docker(`network create ${name}`)
  onTestFinished(async () => {
    await docker(`rm --force ${name}`)
    await docker(`volume rm ${name}`)
    await docker(`network rm ${name}`)
  })
  const start = async () => {
    await docker(`${line} --network ${name} ${BUILT}`)
    const origin = `http://${await docker(`port ${name} 8080`)}`
    await expect.poll(() => statusOf(`${origin}/health/ready`), PATIENCE).toBe(200)
    return origin
  }

  const first = await start()
  await expect.poll(() => docker(`logs ${name}`), PATIENCE).toContain('show-admin')
  expect(await docker(`logs ${name}`)).not.toMatch(TOKEN)
  const [, showToken] = /docker (exec .*)/.exec(await docker(`logs ${name}`))
  expect(await docker(`logs ${name}`)).toContain(' http://127.0.0.1:8080')
  const headers = { Authorization: `Bearer ${await docker(showToken)}` }
  expect(await statusOf(first + FILE, { method: 'PUT', body: 'jar', headers })).toBe(201)
  expect(await docker(`exec ${name} aether repo list`)).toContain('releases')
  const library = `${first}/repository/public/dev/aether/aether-slice/maven-metadata.xml`
  await expect.poll(() => statusOf(library, { headers }), PATIENCE).toBe(200)

  await docker(`stop ${name}`)
  expect(await docker(`inspect --format {{.State.ExitCode}} ${name}`)).toBe('0')
  expect(await docker(`logs ${name}`)).not.toContain('delaySeconds')
  await docker(`rm ${name}`)
  expect(await sendRequest((await start()) + FILE, { headers })).toMatchObject({ body: 'jar' })
}, 600_000)

test('docker compose up needs no preparation, and a backup restores a lost volume', async () => {
  writeFileSync(join(clone, 'compose.override.yaml'), OVERRIDE)
  const { compose, project } = composeIn(clone)
  const url = async () => `http://${await compose('port aether 8080')}${FILE}`

  await compose('up --wait')
  const token = await compose('exec --no-TTY aether aether token show-admin')
  const headers = { Authorization: `Bearer ${token}` }
  expect(await statusOf(await url(), { method: 'PUT', body: 'jar', headers })).toBe(201)
  await expect.poll(() => compose('logs'), PATIENCE).toContain('keyFile')
  const container = await compose('ps --quiet')
  expect(await docker(`inspect --format {{.HostConfig.LogConfig}} ${container}`)).toMatch(
    /json-file.*max-size:20m/,
  )

  writeFileSync(join(clone, 'deploy/settings/aether.toml'), settingsWithExamples())
  await compose('restart')
  await expect.poll(async () => statusOf(await url()), PATIENCE).toBe(200)
  await expect.poll(() => compose('logs'), PATIENCE).toContain('addedBytes')

  await compose('down')
  await docker(`volume rm ${project}_data`)
  await compose('up --wait')
  const source = '/var/backups/aether --key /var/lib/aether-backup-key/backup.key'
  await compose(`exec --no-TTY aether aether backup restore ${source} --take-over`)
  expect(await sendRequest(await url(), { headers })).toMatchObject({ status: 200, body: 'jar' })
}, 1_800_000)

test("the manual's docker build line writes both Linux packages", async () => {
  const manual = readFileSync(join(ROOT, 'docs/operate/install.md'), 'utf8')
  const [line] = /^docker build .*/m.exec(manual)
  const command = `DOCKER_BUILDKIT=1 ${line} --network host --build-arg BASE=${BASE}`
  await run('sh', ['-c', command], { cwd: clone })
  const [deb, rpm] = ['deb', 'rpm'].map((format) => globSync(join(clone, `aether*.${format}`))[0])
  const unit = '/usr/lib/systemd/system/aether.service'
  expect(await run('dpkg-deb', ['--contents', deb])).toContain(unit)
  expect(await run('rpm', ['--query', '--list', '--package', rpm])).toContain(unit)
}, 1_800_000)

async function statusOf(url: string, options = {}): Promise<number> {
  return (await sendRequest(url, options)).status
}

/** Builds a stand-in for Node's official image: a minimal Debian, with Node 26 and its npm. */
async function buildBase(): Promise<void> {
  const cwd = temporaryDirectory()
  await run('mmdebstrap', ['--variant=apt', 'trixie', 'debian.tar'], { cwd })
  cpSync(await installNode(OLDEST_NODE), join(cwd, 'node'), {
    recursive: true,
    verbatimSymlinks: true,
  })
  cpSync('/etc/ssl/certs/ca-certificates.crt', join(cwd, 'authorities.crt'))
  const dockerfile = `FROM scratch
ADD debian.tar /
COPY node /usr/local/
COPY authorities.crt /usr/local/share/
ENV NODE_EXTRA_CA_CERTS=/usr/local/share/authorities.crt
ENV npm_config_registry=${await run('npm', ['config', 'get', 'registry'])}
`
  writeFileSync(join(cwd, 'Dockerfile'), dockerfile)
  await docker(`build --network none --tag ${BASE} .`, { cwd })
}
