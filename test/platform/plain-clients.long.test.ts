/** Clients on another machine, at the Redis, Kafka and S3 ports of a node with a certificate. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { missingForBed, PORTS, TestBed } from '../system/hosts/bed.ts'

const HOST = 'a.example.com'
const SLOWLY = { timeout: 60_000, interval: 500 }

/** Sends Kafka's first request, ApiVersions, and prints whether there is a response. */
const KAFKA_CLIENT = `
  const socket = require('node:net').connect(${PORTS.messaging}, '${HOST}')
  socket.write(Buffer.from('0000000a00120000000000010000', 'hex'))
  socket.once('data', () => process.stdout.write('served', () => process.exit()))
  socket.on('end', () => process.stdout.write('disconnected'))`

test.skipIf(missingForBed())(
  'clients without TLS are refused until allow_plain is set',
  { timeout: 240_000 },
  async () => {
    const bed = new TestBed()
    onTestFinished(() => bed.close())
    await bed.prepare()
    const file = join(bed.network.machine('a').directory, 'aether.toml')
    const settings = `host = "0.0.0.0"\nhosts = ["${HOST}"]\n${readFileSync(file, 'utf8')}`
    writeFileSync(file, settings)
    bed.token = JSON.parse(await bed.startNode('a')).token
    const aether = (command: string) =>
      bed.aether(...command.split(' '), '--server', `https://${HOST}:${PORTS.node}`)
    for (const name of ['caching', 'messaging', 'files']) await aether(`infra install ${name}`)
    writeFileSync(
      join(bed.client.directory, 'shop.toml'),
      '[blueprint]\nname = "shop"\nrequires = ["caching", "messaging", "files"]\n[slices]',
    )
    await aether('blueprint apply shop.toml')

    const curl = async (...args: string[]) =>
      (await bed.curl(['-w', ' %{http_code}', ...args])).stdout
    const replies = async (scheme: 'http' | 'https') => {
      const tls = scheme === 'https' ? ['--tls', '--cacert', bed.authority] : []
      const redis = ['redis-cli', ...tls, '-h', HOST, '--user', 'shop', '--pass', bed.token, 'ping']
      const { stdout, stderr } = await bed.client.run(redis)
      const list = `${scheme}://${HOST}:${PORTS.messaging}/v1/list`
      return {
        redis: stdout + stderr,
        messaging: await curl('-u', `shop:${bed.token}`, '-d', '{}', list),
        files: await curl(`${scheme}://${HOST}:${PORTS.files}/`),
      }
    }
    const kafka = async () =>
      (await bed.client.run([join(bed.directory, 'node'), '-e', KAFKA_CLIENT])).stdout
    const served = {
      redis: expect.stringContaining('PONG'),
      messaging: expect.stringMatching(/ 200$/),
      // Only the service itself names the request.
      files: expect.stringContaining('<RequestId>'),
    }

    await expect.poll(() => replies('https'), SLOWLY).toEqual(served)
    expect(await replies('http')).toEqual({
      redis: expect.stringMatching(/ERR .*allow_plain = true in \[caching\]/),
      messaging: expect.stringMatching(/"forbidden".*\[services.messaging\].* 403$/),
      files: expect.stringMatching(/AccessDenied.*\[services.files\].* 403$/),
    })
    expect(await kafka()).toBe('disconnected')
    await expect.poll(() => aether('logs messaging'), SLOWLY).toContain('allow_plain')

    await bed.signal('a', 'TERM')
    await bed.untilExited('a')
    writeFileSync(file, settings.replaceAll(/^port = .*$/gm, '$&\nallow_plain = true'))
    await bed.startNode('a')
    await expect.poll(() => replies('http'), SLOWLY).toEqual(served)
    expect(await kafka()).toBe('served')
  },
)
