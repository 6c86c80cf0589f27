/** Garage, another S3 server, on loopback and with syncing on. Found on PATH (conda-forge has it). */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { until } from '../platform/cluster/site.ts'
import { freePort } from '../support/fixture/port.ts'

export const hasGarage = spawnSync('garage', ['--version']).status === 0

export async function startGarage(directory: string) {
  mkdirSync(directory, { recursive: true })
  const [port, rpcPort] = [await freePort(), await freePort()]
  const config = join(directory, 'garage.toml')
  const lines = [
    `metadata_dir = "${join(directory, 'meta')}"`,
    `data_dir = "${join(directory, 'data')}"`,
    'replication_factor = 1',
    'metadata_fsync = true',
    'data_fsync = true',
    'compression_level = "none"',
    `rpc_bind_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_public_addr = "127.0.0.1:${rpcPort}"`,
    `rpc_secret = "${'1'.repeat(64)}"`,
    '[s3_api]',
    's3_region = "us-east-1"',
    `api_bind_addr = "127.0.0.1:${port}"`,
  ]
  writeFileSync(config, lines.join('\n'))
  const env = { ...process.env, RUST_LOG: 'error' }
  const server = spawn('garage', ['-c', config, 'server'], { stdio: 'ignore', env })
  const ended = once(server, 'exit')
  const stop = async () => {
    server.kill('SIGKILL')
    await ended
  }
  const garage = async (command: string) =>
    (await promisify(execFile)('garage', ['-c', config, ...command.split(' ')])).stdout
  const credentials = { accessKeyId: `GK${'1'.repeat(24)}`, secretAccessKey: '2'.repeat(64) }
  try {
    await until(() => garage('status').then(Boolean, () => false))
    const [node] = (await garage('node id -q')).split('@')
    await garage(`layout assign -z one -c 100G ${node}`)
    await garage('layout apply --version 1')
    await garage(`key import --yes ${credentials.accessKeyId} ${credentials.secretAccessKey}`)
    await garage(`key allow --create-bucket ${credentials.accessKeyId}`)
  } catch (cause) {
    await stop()
    throw cause
  }
  return { endpoint: `http://127.0.0.1:${port}`, credentials, pid: server.pid, stop }
}
