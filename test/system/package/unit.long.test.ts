/**
 * What the shipped units promise, under a real systemd.
 * @module-tag full-size
 */
import { existsSync } from 'node:fs'
import { beforeAll, describe, expect, test } from 'vitest'
import { writeJar } from '../../cli/fixture.ts'
import { testPackage } from './packages.ts'
import { LIST_PROCESSES, machineForSuite, readSettings, SETUP_MS, SUITE } from './steps.ts'

const SETTINGS = '/etc/aether/aether.toml'

function packagedMachine() {
  const machine = machineForSuite()
  let installed = ''
  beforeAll(async () => {
    await machine().install(await testPackage('deb'))
    installed = readSettings(machine())
  }, SETUP_MS)
  return {
    machine,
    /** Writes the package's settings, followed by `lines`. */
    configure: (...lines) => machine().write(SETTINGS, [installed, ...lines, ''].join('\n')),
    show: (property) => machine().run(`systemctl show --value --property ${property} aether`),
  }
}

describe('starting the service', SUITE, () => {
  const { machine, configure, show } = packagedMachine()

  test.each([
    ['an unknown setting', ['hostz = 1'], 'unknown key hostz'],
    [
      'a key that only root can read',
      ['tls_certificate = "/etc/shadow"', 'tls_key = "/etc/shadow"'],
      'permission denied',
    ],
  ])('fails with %s, shows the cause, and is not retried', async (_, lines, cause) => {
    configure(...lines)
    expect((await machine().try('systemctl restart aether')).code).toBe(1)
    expect(await show('ActiveState')).toBe('failed')
    expect(await show('StatusText')).toContain(cause)
  })

  test("root's start --check rejects the keys that the service cannot read", async () => {
    const check = () => machine().try('aether start --check')
    const denied = expect.stringContaining('permission denied')
    expect(await check()).toMatchObject({ code: 1, output: denied })
    configure('[backup]', 'directory = "/mnt"', 'key_file = "/etc/shadow"')
    expect((await check()).output).toMatch(/backup.key_file: .* aether /)
    configure('[backup]', 'directory = "/mnt"', 'key_file = "/etc/aether/backup.key"')
    const { code, output } = await check()
    expect(code).toBe(0)
    expect(output).toMatch(/backups .* \/mnt\b.* chown/)
  })

  test("root's start --new-admin-token can use port 80, and leaves the service working", async () => {
    configure('port = 80')
    const output = await machine().run(`aether start --new-admin-token --json >started 2>log &
      until [ -s started ]; do kill -0 $! || { cat log; exit 1; }; sleep 0.2; done
      kill $!; wait $!; cat started`)
    expect(await machine().run('find /var/lib/aether ! -user aether')).toBe('')
    // Without waiting, since systemctl returns only when the node serves.
    await machine().run(`systemctl start aether
      curl -fsS -u :${JSON.parse(output).token} http://127.0.0.1/api/v1/tokens`)
  })

  test('data is used after the steps that the warning prints', async () => {
    configure('data = "/srv/aether"')
    await machine().run('echo kept >a.txt; aether deploy a.txt --group a --artifact a --version 1')
    await machine().run('systemctl restart aether')
    expect(existsSync(machine().path('/srv/aether'))).toBe(false)
    const [steps] = /(?<=: )systemctl stop .*/.exec(await show('StatusText'))
    await machine().run(steps)
    expect(existsSync(machine().path('/srv/aether/engine'))).toBe(true)
    expect(await show('StatusText')).toMatch(/ http:\S+$/)
    expect(await machine().run('aether versions a:a')).toContain('1')
  })

  test("root's commands use the unit's settings beside its data directory too", async () => {
    await machine().run('ln -s aether /srv/data')
    const check = (cwd) => machine().run(`cd ${cwd}; aether start --check --json`)
    expect(await check('/srv')).toBe(await check('/root'))
  })

  test("root gives away no directory that the service's user has named", async () => {
    const settings = readSettings(machine())
    await machine().run(`mkdir /srv/of-root; chown aether ${SETTINGS}`)
    configure('data = "/srv/of-root"')
    const { code, output } = await machine().try('aether cluster init --advertise 127.0.0.1')
    machine().write(SETTINGS, settings)
    expect(await machine().run('stat -c %U /srv/of-root')).toBe('root')
    expect(code).toBe(2)
    expect(output).toContain('install -d -m 700 -o aether /srv/of-root')
  })

  test("root's salvage makes a copy that belongs to the service", async () => {
    await machine().run('systemctl stop aether; cd /srv; aether salvage copy')
    expect(existsSync(machine().path('/srv/copy/engine'))).toBe(true)
    expect(await machine().run('find /srv/copy ! -user aether')).toBe('')
  })

  test('succeeds for a member that waits for its cluster, and says so', async () => {
    machine().write('/srv/secret', 's'.repeat(32))
    await machine().run('systemctl stop aether; rm -rf /var/lib/aether')
    configure(
      '[cluster]',
      'id = "a"',
      'secret_file = "/srv/secret"',
      'peers = { a = "127.0.0.1:8091", b = "127.0.0.1:8092", c = "127.0.0.1:8093" }',
    )
    await machine().run('systemctl start aether')
    expect(await show('ActiveState')).toBe('active')
    expect(await show('StatusText')).toMatch(/^not ready\b/i)
  })

  test("an upgrade restarts no member, even if /data holds another node's data", async () => {
    const pid = await machine().nodePid()
    const output = await machine().run(`mkdir -p /data/engine
      /var/lib/dpkg/info/aether.postinst configure`)
    expect(output).toContain('sudo aether infra upgrade')
    expect(await machine().nodePid()).toBe(pid)
  })

  test('a member that is stopped before it is ready stays stopped', async () => {
    await machine().run('systemctl stop aether; systemctl start --no-block aether')
    await machine().until(`pid=$(systemctl show --value --property MainPID aether)
      grep ":$pid," /var/lib/aether/node-process.json && kill -INT $pid`)
    await machine().until('systemctl is-active aether | grep -x -e failed -e inactive')
  })
})

/** Responds with its PID. After SIGTERM it waits as the last request said, and logs the time. */
const SLOW_TO_STOP = `import http from 'node:http'
const exit = () => {
  console.log('finished-' + process.pid + '-at-' + Date.now())
  process.exit()
}
http.createServer((request, response) => {
  const delayMs = 1000 * (request.url.split('?')[1] ?? 1)
  process.removeAllListeners('SIGTERM').on('SIGTERM', () => setTimeout(exit, delayMs))
  response.end(String(process.pid))
}).listen(process.env.PORT)`

const BLUEPRINT = `[blueprint]
name = "shop"
min_healthy_time = 0
requires = ["http-routing"]
[slices]
"com.acme:hello:1" = { instances = 1, stop_timeout = "3m", singleton = true }
[routing]
"/hello/*" = "hello"
`

/** Longer than the default stop_timeout, and than the lease of a singleton. */
const LONG_STOP_SECONDS = 12

describe('applications under the service', SUITE, () => {
  const { machine, configure } = packagedMachine()
  const ASK = 'curl -fsS http://127.0.0.1:80/hello/'
  const applicationPid = () =>
    machine()
      .until(ASK)
      .then(() => machine().run(ASK))
  /** Rejects if the application was killed before it had finished. */
  const finishedMs = async (pid) => {
    const found = await machine().run(`grep -rhao 'finished-${pid}-at-[0-9]*' /var/lib/aether`)
    return Number(found.split('-').at(-1))
  }
  const unmountsBeganMs = async () => {
    const line = await machine().run(`journalctl --boot -1 --output short-unix _PID=1 |
      grep 'Stopped target .*Local File Systems' | head -1`)
    return 1_000 * Number.parseFloat(line)
  }
  const pidsWithLimit = async () => {
    const found = await machine().run('grep -l "core file size *12345" /proc/[0-9]*/limits')
    return found.match(/\d+/g)
  }

  beforeAll(async () => {
    configure('[routing]', 'port = 80')
    await writeJar(machine().path('/root'), 'hello.jar', {
      'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:hello:1\nSlice-Main: main.mjs\n\n',
      'main.mjs': SLOW_TO_STOP,
    })
    machine().write('/root/shop.toml', BLUEPRINT)
    await machine().run(`systemctl restart aether
      aether deploy hello.jar --group com.acme --artifact hello --version 1
      aether blueprint apply shop.toml`)
  }, SETUP_MS)

  test('survive a restart with the router, and do not get the capability', async () => {
    const pid = await applicationPid()
    const before = (await machine().run(LIST_PROCESSES)).split('\n')
    const node = `/proc/${await machine().nodePid()}`
    await machine().run('systemctl restart aether')
    expect(await machine().run(ASK)).toBe(pid)
    await machine().until('aether blueprint status shop | grep -qi healthy')
    const kept = before.filter((it) => it !== node)
    expect((await machine().run(LIST_PROCESSES)).split('\n')).toEqual(expect.arrayContaining(kept))
    expect(await machine().run(`grep CapEff /proc/${pid}/status`)).toMatch(/\s0+$/)
  })

  test('get a change of the unit at their next start, and the router immediately', async () => {
    const pid = await applicationPid()
    machine().write('/etc/systemd/system/aether.service.d/a.conf', '[Service]\nLimitCORE=12345\n')
    await machine().run('systemctl daemon-reload; systemctl restart aether')
    await machine().until(`for process in $(grep -l AETHER_SERVICE= /proc/[0-9]*/environ); do
      grep -q 12345 "\${process%environ}limits" && exit; done; false`)
    expect(await applicationPid()).toBe(pid)
    expect(await pidsWithLimit()).not.toContain(pid)
    await machine().run(`kill -KILL ${pid}`)
    const next = await applicationPid()
    expect(await pidsWithLimit()).toContain(next)
  })

  test('have stopped when systemctl stop returns', async () => {
    const pid = await applicationPid()
    await machine().run('systemctl stop aether')
    expect(await finishedMs(pid)).toBeLessThan(Date.now())
    await machine().until(`[ -z "$(${LIST_PROCESSES})" ]`)
  })

  test('survive wrong settings, and are still stopped before the unmounts', async () => {
    await machine().run('systemctl start aether')
    const pid = await applicationPid()
    const settings = readSettings(machine())
    machine().write(SETTINGS, `${settings}= wrong`)
    expect((await machine().try('systemctl restart aether')).code).toBe(1)
    expect(await machine().run(ASK)).toBe(pid)
    await machine().reboot()
    expect(await finishedMs(pid)).toBeLessThan(await unmountsBeganMs())
    machine().write(SETTINGS, settings)
  })

  test("get their whole stop_timeout at the shutdown of a cluster's member", async () => {
    machine().write('/etc/systemd/system/aether.service.d/a.conf', '[Service]\nTimeoutStopSec=10\n')
    await machine().run(`systemctl daemon-reload; systemctl stop aether
      aether cluster init --advertise 127.0.0.1; systemctl start aether`)
    const pid = await applicationPid()
    await machine().run(`${ASK}?${LONG_STOP_SECONDS}`)
    await machine().reboot()
    expect(await finishedMs(pid)).toBeLessThan(await unmountsBeganMs())
  })
})
