import type { listPublicProxies } from '../../api-types/repositories.ts'
import {
  type BuildAccess,
  NO_PROXIES,
  type PublicProxies,
  setupSnippets,
} from '../../base/build-setup.ts'
import { problemOf } from '../api/api-error.ts'
import { callRepository } from '../api/client.ts'
import { loadSession, useSession } from '../api/session.ts'
import { type Loading, useLoad } from '../api/use-load.ts'
import { Snippets } from '../components/code.tsx'
import { Loaded } from '../components/feedback.tsx'
import { NODE_URL } from '../location.ts'

/** The servers that this user's builds can reach through `public`. */
export function usePublicProxies(): Loading<PublicProxies> {
  const { name, maySomewhere } = useSession()
  const load = async (signal: AbortSignal) => {
    if (!maySomewhere('read')) return NO_PROXIES
    return callRepository<typeof listPublicProxies>('public-proxies', {}, signal).catch((cause) => {
      // An older artifact-repo cannot tell.
      if (problemOf(cause).status === 501) return NO_PROXIES
      throw cause
    })
  }
  return useLoad(load, [name])
}

/** What to paste into the files of a build. It has credentials where builds need them. */
export function BuildSetup() {
  const anonymous = useLoad(() => loadSession(null), [])
  const publicProxies = usePublicProxies()
  return (
    <Loaded from={anonymous}>
      {({ may }) => (
        <Loaded from={publicProxies}>
          {(proxies) => (
            <BuildFiles
              baseUrl={NODE_URL}
              mayRead={may('read')}
              mayDeploy={may('deploy')}
              proxies={proxies}
            />
          )}
        </Loaded>
      )}
    </Loaded>
  )
}

function BuildFiles(access: BuildAccess) {
  const snippets = Object.values(setupSnippets(access))
    .filter((snippet) => snippet !== undefined)
    .map(({ file, purpose, text }) => ({ label: file, note: `${file}, ${purpose}:`, text }))
  return (
    <>
      <Snippets label="Files of a build" snippets={snippets} />
      {!access.mayDeploy && (
        <p class="faint small">
          These read your token from the variable <code>AETHER_TOKEN</code>.
        </p>
      )}
    </>
  )
}
