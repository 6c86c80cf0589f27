import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Kafka, logLevel } from 'kafkajs'
import { expect, test } from 'vitest'
import { cleanEnvironment } from '../../support/fixture/environment.ts'
import { freePort } from '../../support/fixture/port.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'

const CERTIFICATE = join(import.meta.dirname, '../../support/fixture/tls/localhost.pem')
const LAUNCHER = join(import.meta.dirname, '../../../bin/aether.mjs')

test("a client with TLS checks the node's certificate, and is told the name that it has used", async () => {
  const cwd = temporaryDirectory()
  const port = await freePort()
  const settings = `tls_certificate = "${CERTIFICATE}"
    tls_key = "${CERTIFICATE.replace(/pem$/, 'key')}"
    [services.messaging]
    port = ${port}`
  writeFileSync(join(cwd, 'aether.toml'), settings)
  writeFileSync(
    join(cwd, 'shop.toml'),
    '[blueprint]\nname = "shop"\nrequires = ["messaging"]\n[slices]',
  )
  const server = await startServer({ cwd })
  const env = {
    ...cleanEnvironment(),
    AETHER_SERVER: `https://localhost:${server.port}`,
    AETHER_TOKEN: server.token,
    NODE_EXTRA_CA_CERTS: CERTIFICATE,
  }
  for (const command of ['infra install messaging', 'blueprint apply shop.toml']) {
    await promisify(execFile)(process.execPath, [LAUNCHER, ...command.split(' ')], { env, cwd })
  }
  const kafka = new Kafka({
    brokers: [`localhost:${port}`],
    ssl: { ca: readFileSync(CERTIFICATE) },
    sasl: { mechanism: 'plain', username: 'shop', password: server.token },
    retry: { retries: 30, maxRetryTime: 1_000 },
    logLevel: logLevel.NOTHING,
  })
  const [admin, producer] = [kafka.admin(), kafka.producer()]
  try {
    await admin.connect()
    expect((await admin.describeCluster()).brokers).toMatchObject([{ host: 'localhost', port }])
    await producer.connect()
    const sent = await producer.send({ topic: 'a', messages: [{ value: 'x'.repeat(500_000) }] })
    expect(sent).toMatchObject([{ errorCode: 0, baseOffset: '0' }])
  } finally {
    await Promise.all([admin.disconnect(), producer.disconnect()])
    // As Ctrl-C, which ends all that the node runs.
    process.kill(server.pid, 'SIGINT')
    await server.exited
  }
})
