import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { request } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useAction } from '../api/use-action.ts'
import { NODE_URL } from '../location.ts'
import { ProblemNotice } from './feedback.tsx'

type DownloadProps = {
  /** URL-encoded path of the file on the node. */
  readonly path: string
  readonly fileName: string
  readonly class?: string
  readonly children: ComponentChildren
}

/** Delay before a blob URL is revoked. By then the browser has started to save the file. */
const REVOKE_DELAY_MS = 60_000

/**
 * Renders a download link. A plain link cannot send the token, so for signed-in users the file is
 * fetched by script and then saved.
 */
export function DownloadLink({ path, fileName, class: className, children }: DownloadProps) {
  const { isAnonymous } = useSession()
  const [fractionDone, setFractionDone] = useState<number>()
  const { run, isBusy, problem } = useAction(async () => {
    const response = await request(path)
    const sizeBytes = Number(response.headers.get('Content-Length'))
    let receivedBytes = 0
    const counter = new TransformStream<Uint8Array, Uint8Array>({
      transform(chunk, controller) {
        receivedBytes += chunk.length
        if (sizeBytes > 0) setFractionDone(receivedBytes / sizeBytes)
        controller.enqueue(chunk)
      },
    })
    saveFile(await new Response(response.body?.pipeThrough(counter)).blob(), fileName)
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
      {isBusy && <progress aria-label="Downloaded" value={fractionDone} />}
      <ProblemNotice problem={problem} />
    </>
  )
}

export function saveFile(content: Blob, fileName: string): void {
  const link = document.createElement('a')
  // A blob URL has the console's origin, so force a type that is never rendered as a page.
  link.href = URL.createObjectURL(content.slice(0, content.size, 'application/octet-stream'))
  link.download = fileName
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), REVOKE_DELAY_MS)
}
