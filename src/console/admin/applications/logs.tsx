import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { Button } from '../../components/button.tsx'
import { Empty, ProblemNotice, Spinner } from '../../components/feedback.tsx'
import { Field, Select } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { useScrollFocus } from '../../components/scroll-focus.ts'
import { showDateTime, showNumber } from '../../format.ts'
import { useQueryParameter } from '../../location.ts'
import { LINES_MAX, type NumberedLine, useLog } from './use-log.ts'

/** Shows the live output of an application's instances on all nodes. */
export function Logs({ status: { name, instances } }: { readonly status: BlueprintStatus }) {
  const [instance, setInstance] = useQueryParameter('instance')
  const [filter, setFilter] = useState('')
  const [isFollowing, setFollowing] = useState(true)
  const { lines, problem } = useLog(name, instance, isFollowing)
  // Include the selected instance even if it has stopped, because its log is still available.
  const ids = new Set([...instances.map(({ id }) => id), instance].filter(Boolean))
  const searchText = filter.toLowerCase()
  const matchingLines = lines?.filter(({ text }) => text.toLowerCase().includes(searchText))
  const selectInstance = (id: string) => {
    setInstance(id)
    setFollowing(true)
  }
  return (
    <Card>
      <div class="filter-bar">
        <Select
          name="instance"
          label="Instance"
          options={[{ value: '', label: 'All' }, ...ids]}
          value={instance}
          onChange={selectInstance}
        />
        <Field
          name="filter"
          label="Filter"
          type="search"
          onInput={(event) => setFilter(event.currentTarget.value)}
        />
        <Button onClick={() => setFollowing(!isFollowing)}>
          {isFollowing ? 'Pause' : 'Follow'}
        </Button>
      </div>
      <ProblemNotice problem={problem} />
      {matchingLines === undefined && problem === undefined && <Spinner />}
      {matchingLines?.length === 0 && (
        <Empty title={filter === '' ? 'No output yet' : 'No matching lines'}>
          New lines appear here as they are written.
        </Empty>
      )}
      {matchingLines !== undefined && matchingLines.length > 0 && (
        <Lines lines={matchingLines} blueprint={name} />
      )}
      {lines?.length === LINES_MAX && (
        <p class="faint small">
          Showing the last {showNumber(LINES_MAX)} lines. For more:{' '}
          <code>aether logs {shellWord(name)} --lines 10000</code>
        </p>
      )}
    </Card>
  )
}

/** Distance from the bottom within which the view scrolls to new lines automatically. */
const AUTOSCROLL_MARGIN_PX = 24

/** Matches ANSI colour codes, which some programs print even without a terminal. */
const COLOR_CODE = /\p{Cc}\[[\d;]*m/gu

function showTimeOfDay(timeMs: number): string {
  return showDateTime(timeMs).slice('YYYY-MM-DD '.length)
}

function Lines({
  lines,
  blueprint,
}: {
  readonly lines: readonly NumberedLine[]
  readonly blueprint: string
}) {
  const scroller = useScrollFocus<HTMLDivElement>()
  const isAtEnd = useRef(true)
  useLayoutEffect(() => {
    if (isAtEnd.current) scroller.current?.scrollTo({ top: scroller.current.scrollHeight })
  })
  return (
    <div
      ref={scroller}
      class="log mono"
      role="log"
      aria-label="Output"
      aria-live="off"
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < AUTOSCROLL_MARGIN_PX
      }}
    >
      {lines.map(({ number, timeMs, instance, stream, text }) => (
        <div key={number} class={stream}>
          <span class="faint">
            {showTimeOfDay(timeMs)} {instance.slice(`${blueprint}.`.length)}{' '}
          </span>
          <span>{text.replace(COLOR_CODE, '')}</span>
        </div>
      ))}
    </div>
  )
}
