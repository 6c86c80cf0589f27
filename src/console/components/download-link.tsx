import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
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
  const [share, setShare] = useState<number>()
  const { run, isBusy, problem } = useAction(async () => {
    const response = await request(path)
    const sizeBytes = Number(response.headers.get('Content-Length'))
    let doneBytes = 0
    const counter = new TransformStream<Uint8Array, Uint8Array>({
      transform(piece, controller) {
        doneBytes += piece.length
        if (sizeBytes > 0) setShare(doneBytes / sizeBytes)
        controller.enqueue(piece)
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
      {isBusy && <progress aria-label="Downloaded" value={share} />}
      <ProblemNotice problem={problem} />
    </>
  )
}

export function saveFile(content: Blob, fileName: string): void {
  const link = document.createElement('a')
  // A blob has the origin of the console, so it must not have the type of a page.
  link.href = URL.createObjectURL(content.slice(0, content.size, 'application/octet-stream'))
  link.download = fileName
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), RELEASE_MS)
}
