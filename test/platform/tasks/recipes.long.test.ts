/** The manual's migration recipes, with the real frameworks. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { aether } from '../../cli/fixture.ts'
import { STARTED_ONCE } from '../../java/fixture.ts'
import { SHORT_LIVED } from '../../support/fixture/jvm.ts'
import { freePort } from '../../support/fixture/port.ts'
import { missingMaven } from '../../system/clients/maven.ts'
import { TeamNode } from '../team-node.ts'
import { quarkusFlywayJar, springFlywayJar, springLiquibaseJar } from './recipe-programs.ts'

const PAGE = readFileSync(new URL('../../../docs/platform/tasks.md', import.meta.url), 'utf8')
const BLOCKS = [...PAGE.matchAll(/```toml\n(.*?)```/gs)].map(([, block]) => block)
const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

describe.skipIf(isMissing)(
  'the recipe migrates as its own user, and exits',
  { timeout: 900_000 },
  () => {
    const node = new TeamNode()
    let database: ReturnType<typeof spawn>
    let port: number

    beforeAll(async () => {
      await node.start()
      const env = { AETHER_SERVER: node.server.url, AETHER_TOKEN: node.server.token }
      await aether(['secret', 'set', 'db-owner'], { env, stdin: 'almighty' })
      port = await freePort()
      const h2 = `-Dh2.bindAddress=127.0.0.1 -Dloader.main=org.h2.tools.Server
      org.springframework.boot.loader.launch.PropertiesLauncher -tcp -tcpPort ${port} -ifNotExists`
      const jar = await springLiquibaseJar()
      database = spawn('java', [...SHORT_LIVED, '-cp', jar, ...h2.split(/\s+/)])
      await once(database.stdout, 'data')
    }, 900_000)

    afterAll(() => {
      database?.kill()
      return node.run('stop')
    })

    /** Releases a jar with the recipe that has the variables `<framework>_<tool>_…`. */
    async function release(framework, tool, jar) {
      const name = `${framework}-${tool}`.toLowerCase()
      const url = `${node.server.url}/repository/releases/${name}/web/1/web-1.jar`
      expect((await fetch(url, { method: 'PUT', body: readFileSync(jar) })).status).toBe(201)
      const source = `env.${framework}_DATASOURCE`
      await node.apply(
        name,
        `requires = ["http-routing"]
      [slices."${name}:web:1"]
      start_timeout = "10m"
      health = "/users"
      env.JAVA_TOOL_OPTIONS = "${STARTED_ONCE}"
      ${source}_${framework === 'SPRING' ? 'URL' : 'JDBC_URL'} = "jdbc:h2:tcp://127.0.0.1:${port}/${node.directory}/${name}"
      ${source}_USERNAME = "app"
      ${source}_PASSWORD = "app"
      [routing]
      "/${name}/*" = "web"
      ${BLOCKS[0]}
      ${BLOCKS.find((block) => block.includes(`${framework}_${tool}_`))}`,
      )
      expect(await node.get(`/${name}/users`)).toBe('OWNER APP')
      const { tasks } = await node.json(`task list ${name}`)
      expect((await node.ok('task logs', tasks[0].id)).stdout).not.toContain('the job has run')
      const logs = async () => (await node.ok('logs', name)).stdout
      await expect.poll(logs).toContain('the job has run')
    }

    test('with Liquibase in the newest Spring Boot, whose links keep their prefix', async () => {
      await release('SPRING', 'LIQUIBASE', await springLiquibaseJar())
      expect(await node.get('/spring-liquibase/link')).toBe(`${node.router}/spring-liquibase/users`)
    })

    test('with Flyway in Spring Boot 3.5, whose links keep their prefix', async () => {
      await release('SPRING', 'FLYWAY', await springFlywayJar())
      expect(await node.get('/spring-flyway/link')).toBe(`${node.router}/spring-flyway/users`)
    })

    test('with Flyway in Quarkus', async () => {
      await release('QUARKUS', 'FLYWAY', await quarkusFlywayJar())
    })
  },
)
