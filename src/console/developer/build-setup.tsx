import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { listPublicProxies } from '../../api-types/repositories.ts'
import type { signInMethod } from '../../api-types/users.ts'
import { PARALLEL_REQUIREMENT } from '../../base/build-settings/maven-parallel.ts'
import {
  BUILD_TOOLS,
  type BuildAccess,
  DEFAULT_ID,
  NO_PROXIES,
} from '../../base/build-settings/snippet.ts'
import { setupSnippets } from '../../base/build-setup.ts'
import { installClientCommand } from '../../base/client-package.ts'
import { shellWord } from '../../base/shell-word.ts'
import { NO_CENTRAL } from '../../safeguards/bypass.ts'
import { call, callRepository } from '../api/client.ts'
import { loadSession, useSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { CodeBlock } from '../components/code.tsx'
import { Loaded } from '../components/feedback.tsx'
import { Checkbox } from '../components/form.tsx'
import { SetupFiles } from '../components/setup-files.tsx'
import { Tabs } from '../components/tabs.tsx'
import { WarningList } from '../components/warning-list.tsx'
import { TOOL_LABELS } from './tool-labels.ts'

/**
 * Shows the settings to paste into a build's files. They include credentials where builds need
 * them. If `token` is given, it appears only in the user's own settings files, not in project
 * files.
 */
export function BuildSetup({ token }: { readonly token?: string }) {
  const { name, maySomewhere, publicUrl } = useSession()
  const load = async (signal: AbortSignal): Promise<BuildAccess> => {
    const [{ may }, { realm }, proxies] = await Promise.all([
      loadSession(null),
      call<typeof signInMethod>('GET', '/sign-in', { signal }),
      maySomewhere('read')
        ? callRepository<typeof listPublicProxies>('public-proxies', {}, signal)
        : NO_PROXIES,
    ])
    const allowsAnonymous = (action: 'read' | 'deploy') => token === undefined && may(action)
    const permissions = { mayRead: allowsAnonymous('read'), mayDeploy: allowsAnonymous('deploy') }
    return { id: DEFAULT_ID, baseUrl: publicUrl, ...permissions, token, realm, proxies }
  }
  const loading = useLoad(load, [name, token])
  return <Loaded from={loading}>{(access) => <BuildFiles access={access} />}</Loaded>
}

/**
 * Local storage key of the selected build tool. The dependency snippets on artifact pages use the
 * same key, so the choice applies to both.
 */
const SELECTED_TOOL_KEY = 'aether-tab:Build tool'

function BuildFiles({ access }: { readonly access: BuildAccess }) {
  const [selectedLabel, setSelectedLabel] = useState(() => localStorage.getItem(SELECTED_TOOL_KEY))
  const tool = BUILD_TOOLS.find((candidate) => TOOL_LABELS[candidate] === selectedLabel) ?? 'maven'
  const isUser = useSession().me.loginToken !== undefined
  const [wantsParallel, setWantsParallel] = useState(false)
  const isParallel = wantsParallel && tool === 'maven'
  const command = `aether setup ${shellWord(tool)} --write --server ${shellWord(access.baseUrl)}`
  const choose = (tab: string) => {
    localStorage.setItem(SELECTED_TOOL_KEY, tab)
    setSelectedLabel(tab)
  }
  return (
    <Tabs
      label="Build tool"
      tabs={Object.values(TOOL_LABELS)}
      selected={TOOL_LABELS[tool]}
      onSelect={choose}
    >
      {!access.proxies.hasCentral && <WarningList warnings={[NO_CENTRAL]} />}
      {tool === 'maven' && (
        <Checkbox
          name="parallel"
          label={`Download dependencies in parallel (requires ${PARALLEL_REQUIREMENT})`}
          checked={isParallel}
          onChange={(event) => setWantsParallel(event.currentTarget.checked)}
        />
      )}
      <SetupFiles label="Build files" snippets={setupSnippets(tool, { ...access, isParallel })} />
      <p class="faint small">
        {!access.mayDeploy && access.token === undefined && (
          <>
            These settings read your token from the environment variable <code>AETHER_TOKEN</code>.{' '}
            {isUser && <Link href="/tokens">Create a token.</Link>}{' '}
          </>
        )}
        To update your settings files automatically, run:{' '}
        <code>{isParallel ? `${command} --parallel` : command}</code>
      </p>
      <p class="faint small">
        With Node.js 26, this installs the <code>aether</code> command from this server:
      </p>
      <CodeBlock label="Installation command" text={installClientCommand(access.baseUrl)} />
    </Tabs>
  )
}
