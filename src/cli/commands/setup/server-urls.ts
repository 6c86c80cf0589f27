import type { Variables } from '../../../build-tools/installations.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'

/** A repository's path on Aether, also in the forms of Nexus and Artifactory that it supports. */
const REPOSITORY_PATH =
  /^(?:\/nexus)?\/(?:repository|content\/(?:repositories|groups)|artifactory(?:\/list|\/simple)?)\/+([\w.-]+)/

/**
 * Returns the name of the repository at a URL of this server. The path is compared too, because
 * another server may share the host.
 */
export function repositoryAt(
  url: string,
  { baseUrl, env }: { readonly baseUrl: string; readonly env: Variables },
): string | undefined {
  const expanded = withVariables(url, env)
  // Maven expands other properties too, and one in the user name could change the host.
  if (expanded.includes('${') || !isSameServer(expanded, baseUrl)) return undefined
  const root = new URL(baseUrl).pathname.replace(/\/$/, '')
  const { pathname } = new URL(expanded)
  if (!pathname.startsWith(root)) return undefined
  return REPOSITORY_PATH.exec(pathname.slice(root.length))?.[1]
}

/** Expands `${env.NAME}`, as Maven does in its settings. */
export function withVariables(text: string, env: Variables): string {
  return text.replace(/\$\{env\.([^}]+)\}/g, (whole, name: string) => env[name] ?? whole)
}
