/** A slice that was built with the library of the previous release, on a node of today. */
import { appendFileSync, chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { VERSION } from '../../src/base/program-version.disk.ts'
import { aether } from '../cli/fixture.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../support/fixture/released.ts'
import { startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { missingMaven } from '../system/clients/maven.ts'
import { compile, sliceFiles } from './fixture.ts'

const SOURCE = `
import dev.aether.slice.*;
import java.time.*;
import java.util.*;
public class Rota implements Slice {
  record Shift(EnumSet<DayOfWeek> days, OffsetDateTime from) {}
  record Config(String password) {}
  interface Methods {
    void keep();
    Shift kept();
    String password();
    int overflow();
  }
  public void start(SliceContext context) {
    var shifts = context.map("shifts", Shift.class);
    var shift = new Shift(EnumSet.of(DayOfWeek.MONDAY), OffsetDateTime.parse("2026-01-05T08:00Z"));
    context.export(Methods.class, new Methods() {
      public void keep() { shifts.put("a", shift).join(); }
      public Shift kept() { return shifts.get("a").join().get(); }
      public String password() { return context.configuration(Config.class).password(); }
      public int overflow() { return new long[100_000_000].length; }
    });
  }
}`

test.skipIf(missingMaven())('runs with either library, and keeps its values', async () => {
  const cwd = temporaryDirectory()
  // Slices have users of their own where those can reach the data directory.
  chmodSync(cwd, 0o755)
  const library = join(
    unpackReleasedProgram(PREVIOUS_RELEASE, cwd),
    `lib/maven/aether-slice-${PREVIOUS_RELEASE}`,
  )
  writeFileSync(join(cwd, 'Rota.java'), SOURCE)
  compile(cwd, join(cwd, 'classes'), `${library}.jar`)
  const { url, token } = await startServer({ data: join(cwd, 'data'), cwd })
  const env = { AETHER_SERVER: url, AETHER_TOKEN: token }
  const command = async (...args) => {
    const ran = await aether(args, { env, cwd })
    expect(ran, ran.stderr).toMatchObject({ exitCode: 0 })
    return ran.stdout
  }
  const call = async (method) => JSON.parse(await command('call', 'rota', method))
  const applyWith = async (libraryVersion) => {
    const files = await sliceFiles(
      'rota',
      join(cwd, 'classes'),
      'Slice-Class: Rota',
      libraryVersion,
    )
    writeFileSync(join(cwd, 'rota.jar'), files.jar)
    writeFileSync(join(cwd, 'rota.pom'), files.pom.replace('>1.0<', `>${libraryVersion}-1<`))
    await command('deploy', 'rota.jar', '--pom', 'rota.pom')
    const slice = `[slices."com.acme:rota:${libraryVersion}-1"]\nconfig.password = "secret:db"`
    writeFileSync(join(cwd, 'a.toml'), `[blueprint]\nname = "a"\nmin_healthy_time = 0\n${slice}`)
    await command('blueprint', 'apply', 'a.toml')
  }
  const headers = { Authorization: `Bearer ${token}` }
  await fetch(`${url}/api/v1/secrets/db`, { method: 'PUT', headers, body: 'opened' })
  for (const extension of ['jar', 'pom']) {
    const path = `releases/dev/aether/aether-slice/${PREVIOUS_RELEASE}/aether-slice-${PREVIOUS_RELEASE}.${extension}`
    const body = readFileSync(`${library}.${extension}`)
    await fetch(`${url}/repository/${path}`, { method: 'PUT', headers, body })
  }

  await applyWith(PREVIOUS_RELEASE)
  await command('call', 'rota', 'keep')
  expect(await call('password')).toBe('opened')

  await applyWith(VERSION)
  // The classes are compiled for Java 17, so only the library needs more.
  appendFileSync(join(cwd, 'a.toml'), '\njava = 21')
  await expect(command('blueprint', 'apply', 'a.toml')).rejects.toThrow(/java = 21.*java = 25/)
  expect(await call('kept')).toEqual({ days: ['MONDAY'], from: '2026-01-05T08:00:00Z' })
  await aether(['call', 'rota', 'overflow'], { env, cwd })
  await expect
    .poll(() => command('logs', 'a'), { timeout: 30_000 })
    .toMatch(/ -- .*Java heap space/)
})
