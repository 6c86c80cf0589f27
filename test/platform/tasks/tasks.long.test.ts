/** Tasks as real processes, on a node that was upgraded from the previous release and keeps its runner. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { taskDirectory } from '../../../src/platform/runner/paths.disk.ts'
import { readRecord } from '../../../src/platform/runner/record.disk.ts'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { aether } from '../../cli/fixture.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { startServer } from '../../support/fixture/server.ts'
import { TeamNode } from '../team-node.ts'
import { programOf, Witness } from './program.ts'

const LAUNCHER = join(import.meta.dirname, '../../../bin/aether.mjs')

/** With the witness's URL, it writes to its map a second after SIGTERM. Otherwise it reads. */
const LATE_WRITER = `export const slice = {
  async start(context) {
    const [witness] = process.argv.slice(2)
    const map = context.map('notes')
    if (witness === undefined) process.exit(console.log((await map.get('last'))?.value))
    const write = () => map.set('last', 'late').then(() => process.exit())
    process.on('SIGTERM', () => setTimeout(write, 1_000))
    await fetch(witness + '/' + process.env.AETHER_TASK + '?wait')
  },
}`

const node = new TeamNode()
const witness = new Witness()
let witnessUrl: string

function fileOf(version, args = undefined, name = 'shop', settings = '') {
  return node.write(
    `${name}.toml`,
    `[blueprint]
    name = "${name}"
    requires = ["http-routing", "caching"]
    min_healthy_time = 0
    [slices."com.acme:web:${version}"]
    memory = "128MB"
    data = true
    args = ["serve"]
    env = { PASSWORD = "secret:db", WITNESS = "${witnessUrl}" }
    [routing]
    "/${name}/*" = "web"
    ${args ? `[before_rollout]\nargs = ${JSON.stringify(args)}` : ''}
    ${settings}`,
  )
}

const apply = (...file) => node.run('blueprint apply', fileOf(...file))
const serving = () => node.get('/shop/')
const environmentOf = (token) => ({ AETHER_SERVER: node.server.url, AETHER_TOKEN: token })
const runAs = (token, words, options = {}) =>
  aether(words.split(' '), { env: environmentOf(token), cwd: node.directory, ...options })

async function startAgain() {
  const { data, port, token } = node.server
  node.server = { ...(await startServer({ data, port, cwd: node.directory })), token }
}

beforeAll(async () => {
  witnessUrl = await witness.listen()
  await node.start(join(unpackReleasedProgram(PREVIOUS_RELEASE, node.directory), 'bin/aether.mjs'))
  await node.ok('infra install caching')
  await runAs(node.server.token, 'secret set db', { stdin: 'first' })
  for (const version of [1, 2, 3]) {
    const jar = node.write('web.jar', await moduleJarOf(programOf(version)))
    await node.ok(`deploy ${jar} --group com.acme --artifact web --version ${version}`)
  }
  await node.ok('blueprint apply', fileOf(1))
  await node.server.terminate()
  await startAgain()
})

afterEach(() => witness.expectNoRepeats())
afterAll(() => killRunner(taskDirectory(node.server.data)))

describe('tasks', { shuffle: false }, () => {
  test("a task gets the revision's settings, and returns its whole output and exit code", async () => {
    await runAs(node.server.token, 'secret set db', { stdin: 'second' })
    const args = ['exit=3', 'lines=50000', '--json', 'two words']
    const { exitCode, stdout, stderr } = await node.run('task run shop --', ...args)
    expect(exitCode, stderr).toBe(3)
    const [first, ...rest] = stdout.trimEnd().split('\n')
    expect(JSON.parse(first)).toEqual({ version: '1', args, password: 'first', redis: true })
    expect(rest).toEqual([...Array.from({ length: 50_000 }, (_, line) => `line ${line}`), 'done'])
    const [id] = witness.starts
    expect(stderr).toContain('a warning\n')
    expect(stderr).toMatch(new RegExp(`${id} .*code 3\n`))

    expect(await node.run('task logs', id)).toMatchObject({ exitCode: 3, stdout })
    expect((await node.ok('task list shop')).stdout).toMatch(`failed (3)`)
    expect((await node.ok('logs shop')).stdout).toContain(`${id} done`)
    expect((await node.ok('audit')).stdout).toMatch(/run-task.*lines=50000 --json 'two words'/)
    const task = await node.json('task run shop web')
    expect(task).toMatchObject({ state: 'succeeded', exitCode: 0, args: [] })
  })

  test('the exit code with which a node restarts itself does not repeat the command', async () => {
    const before = witness.starts.length
    const env = { ...process.env, ...environmentOf(node.server.token) }
    const args = [LAUNCHER, 'task', 'run', 'shop', '--', 'exit=75']
    const command = spawn(process.execPath, args, { env, stdio: 'ignore', timeout: 30_000 })
    expect(await once(command, 'exit')).toEqual([75, null])
    expect(witness.starts).toHaveLength(before + 1)
  })

  test('mistakes are rejected with what is available', async () => {
    const errorOf = async (words) => (await node.run(words)).stderr
    expect(await errorOf('task run shop api')).toMatch(/"api".* web\b/)
    const missing = (name) => ({
      cause: 'not-found',
      message: expect.stringContaining(`"${name}"`),
    })
    expect(await node.error('task run mall')).toMatchObject(missing('mall'))
    expect(await node.run('task run shop web reindex')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(' --'),
    })
    expect(await node.error('task logs shop.web.1')).toMatchObject(missing('shop.web.1'))
    expect(await errorOf(`task run shop -- ${'x'.repeat(5_000)}`)).toContain(' 4 KB')
    expect(await node.error(`task stop ${witness.starts[0]}`)).toMatchObject({ cause: 'conflict' })
  })

  test('a stopped task has failed, although its program exits with 0', async () => {
    const running = node.run('task run shop -- wait')
    const { id } = await witness.next()
    expect((await node.ok('task stop', id)).stdout).toMatch(new RegExp(`${id} .* admin\\b`))
    expect((await running).exitCode).toBe(125)
  })

  test('a rollout waits for its task, even across a crash of the node', async () => {
    await node.ok('blueprint apply --no-wait', fileOf(2, ['wait']))
    const { id, release } = await witness.next()
    const { stdout } = await node.ok('blueprint status shop')
    expect(stdout).toMatch(new RegExp(`revision 2 .*${id}.*running`))
    await node.server.kill()
    await startAgain()
    expect(await serving()).toBe('1')

    // The same file again waits for the same task.
    const printed = []
    const applying = runAs(node.server.token, `blueprint apply ${fileOf(2, ['wait'])}`, {
      onStderr: (text) => printed.push(text),
    })
    await expect.poll(() => printed.join('')).toContain('"version":"2"')
    expect((await node.json('blueprint status shop')).revision).toBe(2)
    release()
    const { exitCode, stderr } = await applying
    expect(exitCode, stderr).toBe(0)
    expect(witness.starts.at(-1)).toBe(id)
    expect(await serving()).toBe('2')
  })

  test('a failed task fails the rollout, and its revision is no rollback target', async () => {
    const { instances } = await node.json('blueprint status shop')
    const { exitCode, stderr } = await apply(3, ['exit=4'])
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/task .*code 4\b/)
    expect(stderr).toContain('  | a warning')
    expect((await node.json('blueprint status shop')).instances[0].pid).toBe(instances[0].pid)
    expect(await node.error('blueprint rollback shop --revision 3')).toMatchObject({
      cause: 'conflict',
      next: expect.stringContaining(`aether task logs ${witness.starts.at(-1)}`),
    })
  })

  test('if the runner dies, the result is unknown, which fails the rollout', async () => {
    const applying = apply(3, ['wait'])
    await witness.next()
    process.kill(readRecord(taskDirectory(node.server.data)).runner.pid, 'SIGKILL')
    expect(await applying).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/task .*unknown/),
    })
    expect(await serving()).toBe('2')
  })

  test('a release token runs the task through a new version, and in no other way', async () => {
    const { token } = await node.json(
      'token create ci --role release --blueprint shop --all-groups',
    )
    for (const args of [['exit=0'], undefined]) {
      const { stderr } = await runAs(token, `blueprint apply ${fileOf(3, args)}`)
      expect(stderr).toMatch(/\[before_rollout].*403/)
    }
    const applying = runAs(token, `blueprint apply ${fileOf(3, ['wait'])}`)
    const { release } = await witness.next()
    const manual = node.run('task run shop -- wait')
    const fix = await witness.next()
    for (const words of ['task run shop', `task stop ${fix.id}`]) {
      expect(JSON.parse((await runAs(token, `${words} --json`)).stdout).error.kind).toBe('refused')
    }
    fix.release()
    expect((await manual).exitCode).toBe(0)
    release()
    expect((await applying).exitCode).toBe(0)
    expect(await serving()).toBe('3')
  })

  test('rollback, restart and scaling run no task', async () => {
    const before = witness.starts.length
    for (const words of ['rollback shop', 'restart shop', 'scale shop web 2']) {
      await node.ok(`blueprint ${words}`)
    }
    expect(await serving()).toBe('2')
    expect(witness.starts).toHaveLength(before)
  })

  test('a release token stops its migration, which the metrics show meanwhile', async () => {
    const { token } = await node.json(
      'token create cd --role release --blueprint shop --all-groups',
    )
    const applying = runAs(token, `blueprint apply ${fileOf(1, ['wait'])}`)
    const { id } = await witness.next()
    const metrics = await (await fetch(`${node.server.url}/metrics`)).text()
    expect(metrics).toMatch(/^aether_blueprint_rollout_seconds{blueprint="shop"} [0.]*[1-9]/m)
    expect(metrics).toContain('aether_blueprint_instances_desired{blueprint="shop",slice="web"} 1')
    expect((await runAs(token, `task stop ${id}`)).exitCode).toBe(0)
    expect((await applying).exitCode).toBe(1)
  })

  test('a migration has its own secret, and is stopped at its timeout', async () => {
    const settings = 'timeout = "10s"\nenv = { PASSWORD = "secret:owner" }'
    expect((await apply(1, ['wait'], 'shop', settings)).stderr).toContain('secret set owner')
    await runAs(node.server.token, 'secret set owner', { stdin: 'almighty' })
    const applying = apply(1, ['wait'], 'shop', settings)
    const { isAlive } = await witness.next()
    expect((await node.run('secret delete owner')).exitCode).toBe(1)
    const { exitCode, stderr } = await applying
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/ serve .*"args".*"password":"almighty".* 10 s/s)
    expect(isAlive()).toBe(false)
    expect(await serving()).toBe('2')
  })

  test('task run adds variables, whose secrets are checked and kept', async () => {
    expect((await node.run('task run shop --env A=secret:no')).stderr).toContain('secret set no')
    const running = node.run('task run shop --env PASSWORD=secret:owner --env A=hush web -- wait')
    const { release } = await witness.next()
    expect((await node.run('secret delete owner')).exitCode).toBe(1)
    release()
    expect((await running).stdout).toContain('"password":"almighty"')
    for (const words of ['audit', 'task list shop']) {
      expect(JSON.stringify(await node.json(words))).not.toMatch(/almighty|hush/)
    }
    await node.ok('secret delete owner')
  })

  test.each(['width=70000', 'width=30000000'])(
    'task run fails if it loses output at %s',
    async (width) => {
      const { exitCode, stdout } = await node.run('task run shop --json --', width)
      expect(exitCode).toBe(125)
      expect(JSON.parse(stdout)).toMatchObject({ state: 'succeeded', isOutputIncomplete: true })
    },
  )

  test("the previous release's runner takes internal routes", async () => {
    await node.ok('infra upgrade http-routing')
    const route = '"/stock/*" = { slice = "web", internal = true }'
    await node.ok('blueprint apply', fileOf(2, undefined, 'shop', route))
  })

  test('a first revision whose task has failed never starts', async () => {
    expect((await apply(1, ['exit=1'], 'mall')).exitCode).toBe(1)
    expect((await node.run('blueprint restart mall')).stderr).toContain('code 1')
    expect((await node.json('blueprint status mall')).instances).toEqual([])
  })

  test('deleting a blueprint stops its task, and only then deletes its data', async () => {
    node.write('notes.jar', await moduleJarOf(LATE_WRITER))
    await node.ok('deploy notes.jar --group com.acme --artifact notes --version 1')
    const notes = `[slices."com.acme:notes:1"]\ninstances = 0\nmemory = "128MB"`
    await node.apply('notes', notes)
    const running = node.run('task run notes --', witnessUrl)
    const { isAlive } = await witness.next()
    await node.ok('blueprint delete notes --data')
    expect((await running).exitCode).not.toBe(0)
    await expect.poll(isAlive).toBe(false)
    await node.apply('notes', notes)
    expect((await node.ok('task run notes')).stdout).toBe('undefined\n')
  })

  test('a restore runs no task, and does not roll out a revision that was waiting', async () => {
    const applying = apply(1, ['wait', 'exit=1'])
    const { id, release } = await witness.next()
    await node.ok('backup create backup --key backup.key')
    release()
    await applying

    const restored = new TeamNode()
    await restored.start()
    const [backup, key] = ['backup', 'backup.key'].map((name) => join(node.directory, name))
    await restored.ok('backup restore --take-over', backup, '--key', key)
    const status = () => restored.json('blueprint status shop')
    await expect.poll(status).toMatchObject({ state: 'healthy', failure: { instance: id } })
    expect(await restored.get('/shop/')).toBe('2')
    expect((await restored.run('task logs', id)).stderr).toMatch(/unknown.*backup/)
    await restored.server.terminate()
  })

  test('aether stop stops a task, which does not start again', async () => {
    const running = node.run('task run shop -- wait')
    const { isAlive } = await witness.next()
    await node.ok('stop --data', node.server.data)
    await node.server.exited
    expect(isAlive()).toBe(false)
    await startAgain()
    const { exitCode, stderr } = await running
    expect(stderr).toContain('unknown')
    expect(exitCode).toBe(125)
  })
})
