import { Link } from 'wouter-preact'
import type { StackFrame } from '../../base/stack-frames.ts'
import { classHref } from '../code/links.ts'
import { Card, Page } from '../components/page.tsx'

/** The JDK's own classes, whose sources are in no repository. */
const JDK_CLASS = /^(?:java|jdk|sun)\./

/** Shows a pasted stack trace, with a link from each frame to its line. */
export function StackTrace({ frames }: { readonly frames: readonly StackFrame[] }) {
  return (
    <Page title="Stack trace" description="Select a frame to read its source.">
      <Card>
        {frames.map(({ className, method, line, jar }) => {
          const text = `${className}.${method}${line ? `:${line}` : ''}`
          if (JDK_CLASS.test(className)) return <span class="mono faint">{text}</span>
          return (
            <Link class="mono" href={classHref(className, jar, line)} data-result>
              {text}
            </Link>
          )
        })}
      </Card>
    </Page>
  )
}
