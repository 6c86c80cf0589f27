import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, describe, expect, it } from 'vitest'
import { findJavas } from '../../../src/platform/launch/javas.process.ts'
import { Instance, prepared } from '../../platform/launch/jars.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { missingMaven } from './maven.ts'
import { springBootJar } from './spring.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
const javas = (await findJavas(process.env)).filter(({ version }) => version >= 17)

describe.skipIf(missing !== undefined && !isRequired)('a Spring Boot jar', () => {
  let instance: Instance | undefined
  afterEach(() => instance?.stop())

  it.each(javas)(
    'starts on Java $version, and again with shared class data',
    async ({ version }) => {
      const options = { directory: temporaryDirectory(), java: version }
      const launch = await prepared(await springBootJar(), options)
      instance = await Instance.start(launch)
      expect(await (await fetch(instance.url)).text()).toBe('hello from 1.0')
      const home = join(options.directory, 'd1')
      const file = readdirSync(home).find((name) => name.endsWith('.options')) ?? ''
      const given = () => readFileSync(join(home, file), 'utf8')
      await expect.poll(given, { timeout: 300_000 }).toContain('-XX:SharedArchiveFile')

      const slow = fetch(`${instance.url}/slow`)
      await fetch(instance.url)
      const code = instance.stop()
      expect(await (await slow).text()).toBe('at last')
      expect(await code).toBe(143)

      instance = await Instance.start(launch)
      expect(await (await fetch(instance.url)).text()).toBe('hello from 1.0')
      expect(readFileSync(`/proc/${instance.pid}/maps`, 'latin1')).toContain('.jsa')
      expect(instance.output).not.toMatch(/warning|error/i)
      // Nothing is made again for a node that starts anew.
      expect(await prepared(await springBootJar(), options)).toEqual(launch)
      expect(given()).toContain('-XX:SharedArchiveFile')
    },
  )
})
