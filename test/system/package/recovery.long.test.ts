/**
 * The manual's recovery of a lost server, on a second bare system with a real systemd.
 * @module-tag full-size
 */
import { execFileSync } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { basename } from 'node:path'
import { describe, expect, test } from 'vitest'
import { USER } from './machine.ts'
import { testPackage } from './packages.ts'
import { ASK_APPLICATION, machineForSuite, manualBlocks, runApplication, SUITE } from './steps.ts'

const PAGE = 'operate/backup.md'
const JAR = '127.0.0.1:8080/repository/releases/com/acme/hello/1/hello-1.jar'

describe('a lost server', SUITE, () => {
  const lost = machineForSuite()
  const next = machineForSuite()

  test('is recovered by at most five commands, and its scheduled backups go on', async () => {
    const deb = await testPackage('deb')
    await lost().install(deb)
    await runApplication(lost())
    const token = await lost().run('aether token create builds --role read 2>/dev/null')
    await lost().run(manualBlocks(PAGE, 'Backup and restore', 'sh')[0], USER)
    await lost().until('aether backup list /mnt/backup')
    await lost().run('systemctl stop aether')

    const home = next().path(`/home/${USER}`)
    execFileSync('cp', ['-a', lost().path('/mnt/backup'), next().path('/mnt')])
    for (const file of [
      deb,
      lost().path('/etc/aether/aether.toml'),
      lost().path('/etc/aether/backup.key'),
    ]) {
      copyFileSync(file, `${home}/${basename(file)}`)
    }
    next().write('/etc/apt/apt.conf.d/yes', 'APT::Get::Assume-Yes "true";\n')
    // The service's user gets another uid on the new machine.
    await next().run(`useradd --system --uid ${await lost().run('id -u aether')} other`)
    const [commands] = manualBlocks(PAGE, 'Recover on a new machine', 'sh')
    expect(commands.trim().split('\n').length).toBeLessThanOrEqual(5)
    await next().run(commands, USER)

    await next().run(`curl -fsS -o /dev/null -u :${token} ${JAR}`)
    await next().until(ASK_APPLICATION)
    await next().run(`echo 'every = "5s"' >>/etc/aether/aether.toml`)
    await next().until('test $(ls /mnt/backup/backups | wc -l) -ge 3')
    await next().run('systemctl stop aether; aether backup verify /mnt/backup')
  })
})
