import { setupSnippets } from '../../base/build-setup.ts'
import { loadSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { Snippets } from '../components/code.tsx'
import { Loaded } from '../components/feedback.tsx'
import { NODE_URL } from '../location.ts'

/** What to paste into the files of a build. It has credentials where builds need them. */
export function BuildSetup() {
  const anonymous = useLoad(() => loadSession(null), [])
  return (
    <Loaded from={anonymous}>
      {({ may }) => {
        const access = { baseUrl: NODE_URL, mayRead: may('read'), mayDeploy: may('deploy') }
        const snippets = Object.values(setupSnippets(access)).map(({ file, purpose, text }) => ({
          label: file,
          note: `${file}, ${purpose}:`,
          text,
        }))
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
      }}
    </Loaded>
  )
}
