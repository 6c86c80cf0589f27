/** Runs the command line against a node, and measures both. */
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { LAUNCHER } from './aether.ts'
import { PinnedProcess, type SpawnOptions } from './process.ts'
import { type Server, timed } from './server.ts'

export type Command = { readonly node: Server; readonly nodeFlags: readonly string[] }

/** Has the command print its own use of resources, and its requests, as it ends. */
const REPORTER = `data:text/javascript,${encodeURIComponent(`
  import { subscribe } from 'node:diagnostics_channel'
  const requests = new Set()
  subscribe('http.client.request.start', ({ request }) => {
    if (request.path.startsWith('/api/')) requests.add(request.method + ' ' + request.path.split('?')[0])
  })
  process.on('exit', () => {
    console.log('\\n' + JSON.stringify({ ...process.resourceUsage(), requests: [...requests] }))
  })
`)}`

/** `cpuSeconds` are the node's. Rejects unless the command succeeds. */
export async function runCommand({ node, nodeFlags }: Command, ...args: string[]) {
  let ended: Awaited<ReturnType<typeof spawnCommand>>
  const took = await timed(node, async () => {
    ended = await spawnCommand(nodeFlags, [...args, '--server', node.origin])
  })
  const { code, errors, output, cpuSeconds, residentMB } = ended
  if (code !== 0) throw new Error(`aether ${args.join(' ')} has failed: ${errors}`)
  return { ...took, commandCpuSeconds: cpuSeconds, commandMB: residentMB, output }
}

/** Runs the command line to its end. The figures are its own. */
export async function spawnCommand(
  nodeFlags: readonly string[],
  args: readonly string[],
  options: SpawnOptions = {},
) {
  const command = [process.execPath, ...nodeFlags, '--import', REPORTER, LAUNCHER, ...args]
  const { child } = new PinnedProcess(command, { ...options, stdout: 'pipe', stderr: 'pipe' })
  const [printed, errors, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ])
  const lines = printed.trim().split('\n')
  if (code === null) throw new Error(`aether ${args.join(' ')} was killed: ${errors.slice(-2_000)}`)
  const { userCPUTime, systemCPUTime, maxRSS, requests } = JSON.parse(lines.pop())
  return {
    code,
    output: lines.join('\n').trim(),
    errors: errors.slice(-2_000),
    cpuSeconds: (userCPUTime + systemCPUTime) / 1e6,
    residentMB: maxRSS / 1_000,
    requests,
  }
}
