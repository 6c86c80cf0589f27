/**
 * Applications under the package run as separate users, also after an upgrade.
 * @module-tag full-size
 */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { writeJar } from '../../cli/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { releasedDeb, testPackage } from './packages.ts'
import { LIST_PROCESSES, machineForSuite, SETUP_MS, SUITE } from './steps.ts'

/** Adds a row for each request, and responds with the number of rows. As a task, prints its user. */
const LEDGER = `import { DatabaseSync } from 'node:sqlite'
if (process.argv.includes('whoami')) process.exit(console.log('task of ' + process.getuid()))
const database = new DatabaseSync(process.env.DATA_DIR + '/ledger.db')
database.exec('PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS entries (at)')
console.log('opened by ' + process.getuid())
const kept = []
export default {
  fetch({ url }) {
    if (url.endsWith('grow')) setInterval(() => kept.push(Buffer.alloc(20e6, 1)), 100)
    if (url.endsWith('env')) return Response.json(process.env)
    return new Response(database.prepare('INSERT INTO entries VALUES (1)').run().lastInsertRowid + '\\n')
  },
}`

/** Responds with those of the posted paths that it can read or write. Java has no sandbox. */
const PROBE = `import com.sun.net.httpserver.HttpServer;
import java.io.*;
import java.net.InetSocketAddress;
public class Probe {
  public static void main(String[] args) throws IOException {
    var port = Integer.parseInt(System.getenv("PORT"));
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    server.createContext("/", exchange -> {
      var text = new StringBuilder();
      for (var path : new String(exchange.getRequestBody().readAllBytes()).split("\\n")) {
        if (new File(path).canWrite()) text.append("writes " + path + "\\n");
        else if (new File(path).canRead()) text.append("reads " + path + "\\n");
      }
      exchange.sendResponseHeaders(200, 0);
      try (var out = exchange.getResponseBody()) { out.write(text.toString().getBytes()); }
    });
    server.start();
  }
}`

const SHOP = `[blueprint]
name = "shop"
min_healthy_time = 0
requires = ["http-routing"]
[slices."com.acme:ledger:1"]
instances = 1
data = true
memory = "256MB"
env = { PASSWORD = "secret:password", ODD = "a 'b' \\"c\\" \${HOME}\\n#d" }
files = { "key.txt" = "secret:password" }
[routing]
"/ledger/*" = "ledger"
`

const OTHER = `[blueprint]
name = "other"
min_healthy_time = 0
requires = ["http-routing"]
[slices]
"org.other:probe:1" = 1
[routing]
"/probe/*" = "probe"
`

const WRITE = 'curl -fsS http://127.0.0.1:8000/ledger/'
const DATA = '/var/lib/aether/instances/shop.*/data'
/** The first id that the previous release gives to a slice, and the first that this one gives. */
const [FIRST_SLICE_USER, FIRST_NEW_USER] = [60_578, 60_706]

const JAVA = Object.fromEntries(globSync(['/usr/lib/jvm', '/etc/java-*']).map((it) => [it, it]))

describe('isolation under the package', SUITE, () => {
  const machine = machineForSuite(() => ({ mounts: JAVA }))
  const run = (script) => machine().run(script)
  const write = async () => Number(await run(WRITE))
  const findings = async (check) => {
    const { output } = await machine().try('aether doctor --json 2>/dev/null')
    return JSON.parse(output).findings.filter((it) => it.check === check)
  }
  const instances = async () =>
    JSON.parse(await run('aether blueprint status shop --json')).instances
  const userOf = async (pid) => Number(await run(`stat -c %u /proc/${pid}`))
  const connections = () => run('systemctl show --value -p NAccepted aether-isolation.socket')

  /** Runs `work` while a client writes, and resolves with the client's responses. */
  async function whileWriting(work) {
    await run('touch writing')
    const client = run(`while [ -e writing ]; do ${WRITE} || true; sleep 0.1; done`)
    await work().finally(() => run('rm writing'))
    return (await client).split('\n')
  }

  function expectNoGaps(responses) {
    expect(responses.length).toBeGreaterThan(1)
    expect(responses).toEqual(responses.map((_, index) => `${Number(responses[0]) + index}`))
  }

  beforeAll(async () => {
    await machine().install(await releasedDeb())
    await writeJar(machine().path('/root'), 'ledger.jar', {
      'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:ledger:1\nSlice-Main: main.mjs\n\n',
      'main.mjs': LEDGER,
    })
    const classes = temporaryDirectory()
    writeFileSync(join(classes, 'Probe.java'), PROBE)
    execFileSync('javac', ['Probe.java'], { cwd: classes })
    await writeJar(machine().path('/root'), 'probe.jar', {
      'META-INF/MANIFEST.MF': 'Main-Class: Probe\n\n',
      'Probe.class': readFileSync(join(classes, 'Probe.class')),
    })
    machine().write('/root/shop.toml', SHOP)
    machine().write('/root/other.toml', OTHER)
    await run(`aether deploy ledger.jar --group com.acme --artifact ledger --version 1
      aether deploy probe.jar --group org.other --artifact probe --version 1
      printf swordfish | aether secret set password
      aether token create ci --role release --blueprint shop --group com.acme --json >ci.json
      aether blueprint apply shop.toml`)
    await machine().until(WRITE)
  }, SETUP_MS)

  test('an upgrade loses no request, and stops no instance', async () => {
    const [{ pid }] = await instances()
    const deb = await testPackage('deb')
    const responses = await whileWriting(async () => {
      expect(await machine().install(deb)).toContain('sudo aether doctor')
      await machine().until('aether blueprint status shop | grep -qi healthy')
      await run('aether infra upgrade')
    })
    expectNoGaps(responses)
    expect(await instances()).toMatchObject([{ pid }])
  })

  test('an instance has its own user, which owns its data', async () => {
    const [{ id, pid }] = await instances()
    const user = await userOf(pid)
    expect(user).toBeGreaterThanOrEqual(FIRST_SLICE_USER)
    expect(await run(`find ${DATA} ! -uid ${user}`)).toBe('')
    expect(await write()).toBeGreaterThan(1)
    expect(await run('aether logs shop')).toContain(`opened by ${user}`)
    expect(await run(`cat /proc/${pid}/cgroup`)).toContain(id)
    expect(await run(`grep -E 'CapEff|Groups' /proc/${pid}/status`)).toMatch(
      /^Groups:\s+CapEff:\s0+$/,
    )
    const env = JSON.parse(await run(`${WRITE}env`))
    expect(env).toMatchObject({ PASSWORD: 'swordfish', ODD: `a 'b' "c" \${HOME}\n#d` })
    expect(env).not.toHaveProperty('V0')
    expect(await run(`cat ${DATA}/key.txt`)).toBe('swordfish')
  })

  test("a program reads neither the node's files nor another's data or secrets", async () => {
    await run('aether blueprint apply other.toml')
    const reached = await run(`{ find /etc/aether /run/aether /var/lib/aether ! -type d ! -type l
        find /etc/aether /var/lib/aether -type d -printf '%p\\n' | sed 's,$,/.,'
        ls /run/aether-isolation.socket; ls /proc/[0-9]*/environ 2>/dev/null || true
      } | curl -fsS --data-binary @- http://127.0.0.1:8000/probe/`)
    const [{ pid }] = JSON.parse(await run('aether blueprint status other --json')).instances
    const own = new RegExp(`other\\.probe|/work-${await userOf(pid)}/|^reads /proc/${pid}/`)
    const shared =
      /^reads (\/var\/lib\/aether\/jars\/|\/run\/aether\/url$|\/etc\/aether\/\.$|\/var\/lib\/aether\/\.$)/
    const lines = reached.split('\n')
    expect(lines.filter((line) => own.test(line))).not.toEqual([])
    expect(lines.filter((line) => !own.test(line) && !shared.test(line))).toEqual([])
    expect(lines.filter((line) => line.includes('shop.'))).toEqual([])
    expect(await run('cat /proc/[0-9]*/cmdline 2>/dev/null || true')).not.toContain('swordfish')
  })

  test('no process keeps privileges, and the namespace has only the users of slices', async () => {
    await machine().until('! systemctl is-active "aether-isolation@*"')
    const bindsLowPorts = 'CapPrm:\t0000000000000400'
    expect(await run(`grep CapPrm /proc/${await machine().nodePid()}/status`)).toBe(bindsLowPorts)
    const [{ pid }] = await instances()
    const map = await run(`cat /proc/${pid}/uid_map`)
    expect(map.split(/\s+/)).toEqual(['0', await run('id -u aether'), '1', '60578', '60578', '606'])
  })

  test("systemd ignores the messages of an application's process", async () => {
    const [{ pid }] = await instances()
    await run(`group=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/${pid}/cgroup)
      sh -ec "echo 0 >$group/cgroup.procs; exec setpriv --reuid ${await userOf(pid)} \\
        env NOTIFY_SOCKET=/run/systemd/notify systemd-notify STATUS=forged STOPPING=1"`)
    expect(await run('systemctl show --value -p StatusText aether')).toMatch(/^Serving/)
    expect(await run('systemctl is-active aether')).toBe('active')
  })

  test('Java gets its archive of shared classes', async () => {
    await machine().until('grep -q SharedArchiveFile /var/lib/aether/jars/*/*.options')
  })

  test('a release token releases, and a task runs as the user of its slice', async () => {
    const { token } = JSON.parse(await run('cat ci.json'))
    await run(
      `sed -i s/256MB/200MB/ shop.toml; AETHER_TOKEN=${token} aether blueprint apply shop.toml`,
    )
    const user = await run(`stat -c %u ${DATA}`)
    expect(await run('aether task run shop -- whoami')).toContain(`task of ${user}`)
  })

  test('a program that listens on the wrong port is told so', async () => {
    await writeJar(machine().path('/root'), 'fixed.jar', {
      'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:fixed:1\nSlice-Main: main.mjs\n\n',
      'main.mjs': `import http from 'node:http'; http.createServer().listen(4321, '127.0.0.1')`,
    })
    await run(`aether deploy fixed.jar --group com.acme --artifact fixed --version 1
      printf '[blueprint]\\nname = "fixed"\\n[slices]\\n"com.acme:fixed:1" = 1' >fixed.toml
      aether blueprint apply fixed.toml --no-wait`)
    await machine().until('aether blueprint status fixed | grep -q 4321')
    await run('aether blueprint delete fixed')
  })

  test('an instance that exceeds its memory is restarted', async () => {
    await run(`${WRITE}grow`)
    await machine().until('aether blueprint status shop | grep -q "used more than"')
    await machine().until(WRITE)
  })

  test('aether stop ends all programs, and afterwards all have their own user', async () => {
    const rows = await write()
    await run('aether stop')
    await machine().until(`[ -z "$(${LIST_PROCESSES})" ]`)
    await run('systemctl start aether')
    await machine().until(WRITE)
    expect(await write()).toBe(rows + 2)
    expect(await findings('isolation')).toMatchObject([{ status: 'ok' }])
  })

  test('the data is there after a reboot', async () => {
    const rows = await write()
    await machine().reboot()
    await machine().until(WRITE)
    expect(await write()).toBe(rows + 2)
    expect(await findings('isolation')).toMatchObject([{ status: 'ok' }])
  })

  test('a slice whose id a login screen has taken gets a new one, and says how to move its files', async () => {
    const rows = await write()
    const user = await userOf((await instances())[0].pid)
    expect(user).toBeLessThan(FIRST_NEW_USER)
    await run(`systemctl stop aether; useradd --uid ${user} greeter; systemctl start aether`)
    await machine().until('aether blueprint status shop | grep -q "chown -R"')
    const [{ reason }] = await instances()
    await run(/chown -R .*/.exec(reason)[0])
    await machine().until(WRITE)
    expect(await write()).toBe(rows + 2)
    const [{ pid }] = await instances()
    expect(await userOf(pid)).toBeGreaterThanOrEqual(FIRST_NEW_USER)
    expect(await run(`cat /proc/${pid}/uid_map`)).not.toContain(`${user}`)
  })

  test("a salvaged copy has the applications' data", async () => {
    const rows = await write()
    await run(`systemctl stop aether; cd /var/lib; aether salvage copy
      mv aether damaged; mv copy aether; systemctl start aether`)
    await machine().until(WRITE)
    expect(await write()).toBe(rows + 2)
  })

  test('without the socket, an instance says how it gets its data back', async () => {
    const rows = await write()
    await run(
      'systemctl stop aether aether-isolation.socket; systemctl mask aether-isolation.socket',
    )
    await run('systemctl start aether')
    await machine().until('aether blueprint status shop | grep -q "chown -R"')
    await run('chown -R aether: /var/lib/aether')
    await machine().until(WRITE)
    expect(await write()).toBe(rows + 2)
    expect(await findings('isolation')).toMatchObject([{ status: 'warning' }])

    await run('systemctl stop aether; systemctl unmask aether-isolation.socket')
    await run('systemctl start aether')
    await machine().until(WRITE)
  })

  test('a backup loses no request, and a new server gets the data', async () => {
    const rows = await write()
    const backup = '/root/backups --key /root/backup.key'
    const create = async () =>
      expect(JSON.parse(await run(`aether backup create ${backup} --json`)).excluded).toEqual([])
    expectNoGaps(await whileWriting(create))
    await run(`systemctl stop aether; rm -rf /var/lib/aether; systemctl start aether
      aether backup restore ${backup} --take-over`)
    await machine().until(WRITE)
    expect(await write()).toBeGreaterThanOrEqual(rows + 2)
    expect(await run(`find ${DATA} -user aether`)).toBe('')
  })

  test('a deletion removes the data, and a plain repository asks for no namespace', async () => {
    await run('aether blueprint delete shop --data')
    await machine().until(`! ls -d ${DATA}`)
    await run('systemctl stop aether aether-isolation.socket; rm -rf /var/lib/aether')
    const before = await connections()
    await run('systemctl start aether')
    expect(await findings('isolation')).toEqual([])
    expect(await connections()).toBe(before)
  })
})
