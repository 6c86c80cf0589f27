/** Runs the command line against a node, and measures both. */
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { LAUNCHER } from './aether.ts'
import { PinnedProcess } from './process.ts'
import { type Server, timed } from './server.ts'

export type Command = { readonly node: Server; readonly nodeFlags: readonly string[] }

/** Has the command print its own use of resources as it ends. */
const REPORTER =
  "data:text/javascript,process.on('exit',()=>console.log(JSON.stringify(process.resourceUsage())))"

/** `cpuSeconds` are the node's. Rejects unless the command succeeds. */
export async function runCommand({ node, nodeFlags }: Command, ...args: string[]) {
  const program = [process.execPath, ...nodeFlags, '--import', REPORTER, LAUNCHER]
  let lines: string[] = []
  const took = await timed(node, async () => {
    const command = [...program, ...args, '--server', node.origin]
    const { child } = new PinnedProcess(command, { stdout: 'pipe', stderr: 'pipe' })
    const [output, errors, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ])
    if (code !== 0) throw new Error(`aether ${args.join(' ')} has failed: ${errors.slice(-2_000)}`)
    lines = output.trim().split('\n')
  })
  const { userCPUTime, systemCPUTime, maxRSS } = JSON.parse(lines.pop())
  const commandCpuSeconds = (userCPUTime + systemCPUTime) / 1e6
  return { ...took, commandCpuSeconds, commandMB: maxRSS / 1_000, output: lines.join('\n') }
}
