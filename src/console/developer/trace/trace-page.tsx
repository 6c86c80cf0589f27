import { useMemo, useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { findOwnClasses, OWN_CLASSES_MAX } from '../../../api-types/sources.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { classHref } from '../../code/links.ts'
import { Button, PageButton } from '../../components/button.tsx'
import { Notice, Spinner } from '../../components/feedback.tsx'
import { FieldError } from '../../components/field-errors.ts'
import { Form, type FormValues, TextArea } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { showNumber } from '../../format.ts'
import { isTrace, openTrace, TRACE_LENGTH_MAX, usePastedTrace } from '../../shell/pasted-trace.ts'
import { Frames, JDK_CLASS } from './frames.tsx'
import { missingClassOf, parseTrace, rootCauseOf, type Thrown } from './parse-trace.ts'

/** The API's limit. It is copied, because an import would add the API's schemas to the bundle. */
const CLASSES_MAX: typeof OWN_CLASSES_MAX = 500

/** Exceptions shown at a time. A whole log may have thousands. */
const PAGE_SIZE = 50

/** Shows a pasted stack trace, with a link from each frame to its line. */
export function TracePage() {
  const text = usePastedTrace()
  if (text === undefined) return <TraceForm />
  return (
    <Page
      title="Stack trace"
      description="Select a frame to read its source."
      actions={<PageButton href="/trace" text="Paste another" />}
    >
      {text.length > TRACE_LENGTH_MAX ? (
        <Notice tone="bad">
          This text has {showNumber(text.length)} characters, and the limit is{' '}
          {showNumber(TRACE_LENGTH_MAX)}. Paste only the part of the log around the exception.
        </Notice>
      ) : (
        <Trace key={text} text={text} />
      )}
    </Page>
  )
}

function TraceForm() {
  const read = ({ exact }: FormValues) => {
    if (!isTrace(exact('trace'))) {
      throw new FieldError('trace', 'This text has no frame such as “at a.Cart.add(Cart.java:12)”.')
    }
    openTrace(exact('trace'), { replace: true })
  }
  return (
    <Page title="Stack trace" description="Go from the frames of a stack trace to their sources.">
      <Card>
        <Form submit="Read" onSubmit={read}>
          <TextArea
            name="trace"
            label="Stack trace or log"
            hint={`Up to ${showNumber(TRACE_LENGTH_MAX)} characters. The text stays in this tab until you reload it. The server gets only the names of classes and jars.`}
            rows={12}
            required
          />
        </Form>
      </Card>
    </Page>
  )
}

function framesOf({ lines }: Thrown) {
  return lines.filter((line) => typeof line !== 'string')
}

async function loadOwnClasses(all: readonly Thrown[], signal: AbortSignal) {
  const frames = all.flatMap(framesOf)
  const names = new Set(frames.map(({ className }) => className))
  const remaining = [...names].filter((name) => !JDK_CLASS.test(name))
  const own: string[] = []
  while (remaining.length > 0) {
    const request = { classNames: remaining.splice(0, CLASSES_MAX) }
    const found = await callRepository<typeof findOwnClasses>('own-classes', request, signal)
    own.push(...found.classNames)
  }
  return own
}

function Trace({ text }: { readonly text: string }) {
  const all = useMemo(() => parseTrace(text), [text])
  const [shownMax, setShownMax] = useState(PAGE_SIZE)
  const shown = all.slice(0, shownMax)
  const own = useLoad((signal) => loadOwnClasses(shown, signal), [shownMax], {
    keepsPrevious: true,
  })
  const ownClasses = new Set(own.value)
  const root = rootCauseOf(all)
  return (
    <>
      {root && <RootCause thrown={root} ownClasses={ownClasses} />}
      {own.problem && (
        <Notice tone="warning">Your code is not highlighted. {own.problem.detail}</Notice>
      )}
      {shown.map((thrown) => (
        <Card>
          <Message thrown={thrown} />
          {thrown.lines.length > 0 && <Frames lines={thrown.lines} ownClasses={ownClasses} />}
        </Card>
      ))}
      {own.isPending && <Spinner />}
      {all.length > shownMax && (
        <div class="row faint">
          <Button onClick={() => setShownMax(shownMax + PAGE_SIZE)}>Show more</Button>
          {showNumber(shownMax)} of {showNumber(all.length)} exceptions
        </div>
      )}
    </>
  )
}

type RootCauseProps = { readonly thrown: Thrown; readonly ownClasses: ReadonlySet<string> }

function RootCause({ thrown, ownClasses }: RootCauseProps) {
  const frame = framesOf(thrown).find(({ className }) => ownClasses.has(className))
  return (
    <Notice tone="bad">
      <p class="anywhere clipped-lines">
        <strong>Root cause:</strong> {thrown.message[0]}
      </p>
      {frame && (
        <p class="anywhere">
          Your closest frame is{' '}
          <Link href={classHref(frame.className, frame.jar, frame.line)} data-result>
            {simpleNameOf(frame.className)}.{frame.method}
          </Link>
          .
        </p>
      )}
    </Notice>
  )
}

/** An exception's simple name. Splitting at it puts the matches at the odd indexes. */
const EXCEPTION_CLASS = /(?<=\.)([\w$]*(?:Exception|Error|Throwable))(?=:|$)/m

function Message({ thrown }: { readonly thrown: Thrown }) {
  if (thrown.message.length === 0) return null
  const parts = thrown.message.join('\n').split(EXCEPTION_CLASS)
  const missing = missingClassOf(thrown)
  return (
    <div class="card-head">
      <div>
        {thrown.relation && <h2 class="faint small">{thrown.relation}</h2>}
        <p class="foreign-text mono">
          {parts.map((part, index) =>
            index % 2 === 1 ? (
              <strong>
                <wbr />
                {part}
              </strong>
            ) : (
              part
            ),
          )}
        </p>
      </div>
      {missing && <PageButton href={classHref(missing)} text="Find the missing class" />}
    </div>
  )
}
