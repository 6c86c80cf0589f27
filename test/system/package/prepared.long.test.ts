/** Machines that were prepared before the package was installed, or that ran an older package. */
import { execFileSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { VERSION } from '../../../scripts/packages.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { PREVIOUS_RELEASE } from '../../support/fixture/released.ts'
import { USER } from './machine.ts'
import { NEXT_VERSION, releasedDeb, testPackage } from './packages.ts'
import { machineForSuite, readSettings, SUITE } from './steps.ts'

const SETTINGS = '/etc/aether/aether.toml'
const DROP_INS = '/etc/systemd/system/aether.service.d'
const SHOP = '[blueprint]\nname = "shop"\nrequires = ["http-routing"]\n[slices]\n"g:web:1" = 0'
const ANONYMOUS_DEPLOY = `curl -s -o /dev/null -w '%{http_code}' -T /etc/hostname \
  127.0.0.1:8080/repository/releases/com/acme/a/1/a-1.txt`

/** Another node on the same machine, which founds a cluster. Prints an invitation. */
const FOUND_CLUSTER = `mkdir /srv/founder && cd /srv/founder
  export AETHER_SERVER=http://127.0.0.1:9080 AETHER_TOKEN=${'t'.repeat(32)}
  echo $AETHER_TOKEN >token && echo 'admin_token_file = "token"' >aether.toml
  aether cluster init --port 9080 --advertise 127.0.0.1:9090 >log
  systemd-run --quiet --unit founder --same-dir aether start
  timeout 120 sh -c 'until aether cluster invite 2>log; do sleep 1; done'`

describe('the .deb on a machine with a history', SUITE, () => {
  const machine = machineForSuite()
  const secrets = new Set<string>()

  const removeEverything = () =>
    machine().run(`dpkg --purge aether
      rm -rf /etc/aether /var/lib/aether ${DROP_INS}
      userdel aether || true`)

  async function repository() {
    const { services } = JSON.parse(await machine().run('aether infra list --json'))
    return services.find(({ name }) => name === 'artifact-repo')
  }

  async function expectSafe() {
    expect(await machine().run(ANONYMOUS_DEPLOY)).toBe('401')
    expect(await machine().run('aether start --check --json')).toMatch(/"encryptionKeys":\["/)
    expect(await machine().journal()).not.toMatch(/aether_[\w-]{20}/)
    const files = await machine().run('cd /etc/aether; cat admin.token encryption.key')
    const [token, key] = files.split('\n')
    await machine().run(`curl -fsS -u :${token} 127.0.0.1:8080/api/v1/tokens`)
    expect([secrets.has(token), secrets.has(key)]).toEqual([false, false])
    secrets.add(token).add(key)
  }

  test('an upgrade does not restart a node that has lost its key', async () => {
    await machine().install(await releasedDeb())
    await machine().run('echo kept >a.txt; aether deploy a.txt --group a --artifact a --version 1')
    await machine().until('aether versions dev.aether.infra:artifact-repo --repository infra')
    const pid = await machine().nodePid()
    await machine().run('mv /etc/aether/encryption.key /root')
    const output = await machine().install(await testPackage('nextDeb'))
    await machine().run('test ! -e /etc/aether/encryption.key; mv /root/encryption.key /etc/aether')
    expect(output).toMatch(/encryption_key_file.*sudo aether cluster rolling-restart/s)
    expect(await machine().nodePid()).toBe(pid)
    expect(await repository()).toMatchObject({ version: PREVIOUS_RELEASE })
  })

  test('nor one whose router would close, whose step it prints', async () => {
    const [settings, pid] = [readSettings(machine()), await machine().nodePid()]
    machine().write('/root/web.jar', await moduleJarOf('export default () => {}'))
    machine().write('/root/shop.toml', SHOP)
    await machine().run(`aether deploy web.jar --group g --artifact web --version 1
      aether blueprint apply shop.toml`)
    const https = 'host = "0.0.0.0"\npublic_url = "https://repo.test"\nauto_https = true\n'
    machine().write(SETTINGS, https + settings)
    const output = await machine().run('dpkg-reconfigure aether 2>&1')
    machine().write(SETTINGS, settings)
    await machine().run('aether blueprint delete shop')
    expect(output).toMatch(/\[routing].*systemctl restart aether/s)
    expect(await machine().nodePid()).toBe(pid)
  })

  test('the repository follows that upgrade, and a downgrade', async () => {
    await machine().run('dpkg-reconfigure aether')
    expect(await repository()).toMatchObject({ version: NEXT_VERSION })
    await machine().install(await testPackage('deb'))
    const { version, newer } = await repository()
    expect({ version, newer }).toEqual({ version: VERSION, newer: undefined })
    expect(await machine().run('aether resolve a:a:txt:1 -o -')).toBe('kept')
  })

  test.each([
    ['a drop-in', `${DROP_INS}/ca.conf`, '[Service]\nEnvironment=NODE_USE_SYSTEM_CA=1\n'],
    ['settings from a template', SETTINGS, 'request_log = false\n'],
  ])('the server is safe after %s', async (_, path, content) => {
    await removeEverything()
    machine().write(path, content)
    expect(await machine().install(await testPackage('deb'))).toContain('admin.token')
    expect(await machine().run(`cat ${path}`)).toBe(content.trim())
    await expectSafe()
  })

  test('a masked unit has no secrets until its first start, which is safe', async () => {
    await removeEverything()
    await machine().run('systemctl mask aether')
    const output = await machine().install(await testPackage('deb'))
    await machine().run('aether start --check')
    expect(await machine().run('find /etc/aether /var/lib/aether -type f')).toBe(SETTINGS)
    await machine().run(/sudo systemctl unmask.*/.exec(output)![0].trim(), USER)
    await expectSafe()
  })

  test("that node joins a cluster, takes the cluster's key, and still requires tokens", async () => {
    await machine().run(await machine().run(FOUND_CLUSTER))
    await machine().run('aether start --check; systemctl start aether')
    await machine().until('aether cluster status --check')
    await machine().run('cmp /etc/aether/encryption-2.key /srv/founder/encryption.key')
    expect(secrets).toContain(await machine().run('cat /etc/aether/encryption.key'))
    expect(await machine().run(ANONYMOUS_DEPLOY)).toBe('401')
  })

  test('a stopped service gets fitting advice, and an address that appears late is used', async () => {
    await machine().run('systemctl stop aether; systemctl kill --signal KILL founder')
    expect((await machine().try('aether status')).output).toContain('sudo systemctl start aether')
    machine().write(SETTINGS, 'host = "192.0.2.1"\n')
    await machine().run('rm -r /var/lib/aether; systemctl start --no-block aether')
    await machine().until('journalctl --unit aether | grep EADDRNOTAVAIL')
    expect((await machine().try('aether start --check')).code).toBe(1)
    const [nsenter, ...args] = machine().networkPrefix
    execFileSync(nsenter, [...args, 'ip', 'address', 'add', '192.0.2.1/32', 'dev', 'lo'])
    await machine().until('systemctl is-active aether')
  })

  test('cluster init before the first start is safe too', async () => {
    await machine().run(`systemctl stop aether
      rm -r /etc/aether/* /var/lib/aether
      aether cluster init --advertise 127.0.0.1; systemctl start aether`)
    await machine().until('aether token list | grep admin')
    await expectSafe()
  })
})
