import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { StackFrame } from '../../../base/stack-frames.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { classHref } from '../../code/links.ts'
import { Button } from '../../components/button.tsx'
import { Badge } from '../../components/feedback.tsx'
import { showNumber } from '../../format.ts'
import type { TraceLine } from './parse-trace.ts'

/** The JDK's own classes, whose sources are in no repository. */
export const JDK_CLASS = /^(?:java|jdk|sun)\./

/** Frames shown of a run that is folded: enough to see where it threw, or what called us. */
const FOLDED_FRAMES = 3

/** Longest runs that are shown whole. A longer run of the company's frames is a recursion. */
const RUN_LENGTH_MAX = { library: 6, own: 30 }

type Run = { readonly isOwn: boolean; readonly lines: TraceLine[] }

type Props = { readonly lines: readonly TraceLine[]; readonly ownClasses: ReadonlySet<string> }

/** Lists frames. The company's are highlighted, and long runs of others are folded. */
export function Frames({ lines, ownClasses }: Props) {
  const runs: Run[] = []
  for (const line of lines) {
    const isOwn = typeof line !== 'string' && ownClasses.has(line.className)
    const last = runs.at(-1)
    if (last?.isOwn === isOwn) last.lines.push(line)
    else runs.push({ isOwn, lines: [line] })
  }
  return (
    <ol class="frames">
      {runs.map((run) => (
        <FrameRun {...run} />
      ))}
    </ol>
  )
}

function FrameRun({ isOwn, lines }: Run) {
  const [isOpen, setOpen] = useState(false)
  const isLong = lines.length > RUN_LENGTH_MAX[isOwn ? 'own' : 'library']
  const render = (line: TraceLine) =>
    typeof line === 'string' ? (
      <li class="mono faint">{line}</li>
    ) : (
      <Frame frame={line} isOwn={isOwn} />
    )
  const rest = lines.slice(FOLDED_FRAMES)
  return (
    <>
      {lines.slice(0, FOLDED_FRAMES).map(render)}
      {isLong && (
        <li class="small">
          <Button kind="link" onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Hide' : 'Show'} {showNumber(rest.length)} more lines
          </Button>
        </li>
      )}
      {(isOpen || !isLong) && rest.map(render)}
    </>
  )
}

function Frame({ frame, isOwn }: { readonly frame: StackFrame; readonly isOwn: boolean }) {
  const { className, method, line, jar } = frame
  const name = simpleNameOf(className)
  const text = (
    <>
      <span class="faint">{className.slice(0, -name.length)}</span>
      <wbr />
      {name}
      <wbr />.{method}
      {line ? `:${line}` : ''}
    </>
  )
  if (JDK_CLASS.test(className)) {
    return (
      <li class="mono faint">
        <span>{text}</span>
      </li>
    )
  }
  return (
    <li class={isOwn ? 'own' : undefined}>
      <Link class="mono" href={classHref(className, jar, line)} data-result>
        {text}
      </Link>
      {isOwn && <Badge tone="info">your code</Badge>}
      {jar && <span class="faint small">{jar}</span>}
    </li>
  )
}
