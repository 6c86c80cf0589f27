import type { ComponentChildren } from 'preact'
import { request } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useAction } from '../api/use-action.ts'
import { NODE_URL } from '../location.ts'
import { ProblemNotice } from './feedback.tsx'

type DownloadProps = {
  /** The encoded path on the node. */
  readonly path: string
  readonly fileName: string
  readonly class?: string
  readonly children: ComponentChildren
}

/** After this time the browser has begun to save the file. */
const RELEASE_MS = 60_000

/** Saves a file. A link alone would not send the token, so for those signed in it is fetched. */
export function DownloadLink({ path, fileName, class: className, children }: DownloadProps) {
  const { isAnonymous } = useSession()
  const { run, isBusy, problem } = useAction(async () => {
    const content = await (await request(path)).blob()
    const link = document.createElement('a')
    // A blob has the origin of the console, so it must not have the type of a page.
    link.href = URL.createObjectURL(content.slice(0, content.size, 'application/octet-stream'))
    link.download = fileName
    link.click()
    setTimeout(() => URL.revokeObjectURL(link.href), RELEASE_MS)
  })
  const fetchWithToken = (event: MouseEvent) => {
    if (isAnonymous) return
    event.preventDefault()
    void run()
  }
  return (
    <>
      <a
        href={NODE_URL + path}
        download={fileName}
        class={className}
        aria-busy={isBusy}
        onClick={fetchWithToken}
      >
        {children}
      </a>
      <ProblemNotice problem={problem} />
    </>
  )
}
