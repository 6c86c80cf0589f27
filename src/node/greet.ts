import { hostname } from 'node:os'
import type { Logger } from 'pino'
import { shellWord } from '../base/shell-word.ts'
import { signInLink } from '../base/sign-in-link.ts'
import type { AetherNode } from './node.ts'
import { CONTAINER_ID } from './node-url.ts'
import { greeting } from './ui/greeting.ts'

type Output = {
  readonly stdout: NodeJS.WritableStream & { readonly isTTY?: boolean }
  readonly json: boolean
  readonly command?: string | undefined
  readonly env: Readonly<Record<string, string | undefined>>
}

/** Reports whether a new admin token is printed. A container's terminal is logged too. */
export function printsToken({ stdout, json }: Output): boolean {
  return json || (stdout.isTTY === true && process.pid !== 1)
}

/** Prints the startup message. A write failure does not stop the node. */
export async function greet(
  node: AetherNode,
  freshToken: string | undefined,
  output: Output,
  logger: Logger,
): Promise<void> {
  const message = output.json
    ? `${JSON.stringify({ url: node.url, token: freshToken })}\n`
    : await greetingOf(node, freshToken, output)
  output.stdout.write(message, (error) => {
    if (error) logger.warn({ reason: error.message }, 'the startup message could not be written')
  })
}

async function greetingOf(node: AetherNode, freshToken: string | undefined, output: Output) {
  const { hasCentral } = await node.publicProxies()
  const link = output.stdout.isTTY ? await node.signInLinks.create() : undefined
  return greeting({
    baseUrl: node.publicUrl,
    homeUrl: node.url,
    anonymous: node.anonymous,
    hasCentral,
    link: link?.ok ? signInLink(node.publicUrl, link.value.code) : undefined,
    freshToken,
    printsToken: printsToken(output),
    command: output.command,
    runAsNode: runAsNode(output.env),
  })
}

/** Returns the words before a command that run it where the node's saved token is. */
function runAsNode(env: Output['env']): string {
  if (env['STATE_DIRECTORY']) return `sudo -Hu ${shellWord(env['USER'] ?? 'root')} `
  return CONTAINER_ID.test(hostname()) && process.pid === 1
    ? `docker exec ${shellWord(hostname())} `
    : ''
}
