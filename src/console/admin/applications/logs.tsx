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
  const shown = lines?.filter(({ text }) => text.toLowerCase().includes(searchText))
  const choose = (id: string) => {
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
          onChange={choose}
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
      {shown === undefined && problem === undefined && <Spinner />}
      {shown?.length === 0 && (
        <Empty title={filter === '' ? 'No output yet' : 'No matching lines'}>
          New lines appear here as they are written.
        </Empty>
      )}
      {shown !== undefined && shown.length > 0 && <Lines lines={shown} blueprint={name} />}
      {lines?.length === LINES_MAX && (
        <p class="faint small">
          Showing the last {showNumber(LINES_MAX)} lines. For more:{' '}
          <code>aether logs {shellWord(name)} --lines 10000</code>
        </p>
      )}
    </Card>
  )
}

/** The view scrolls with new lines while it is within this distance of the bottom. */
const AUTOSCROLL_MARGIN_PX = 24

/** Matches ANSI colour codes, which some programs print even without a terminal. */
const COLOR_CODE = /\p{Cc}\[[\d;]*m/gu

function Lines({
  lines,
  blueprint,
}: {
  readonly lines: readonly NumberedLine[]
  readonly blueprint: string
}) {
  const box = useScrollFocus<HTMLDivElement>()
  const isAtEnd = useRef(true)
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo({ top: box.current.scrollHeight })
  })
  return (
    <div
      ref={box}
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
            {showDateTime(timeMs).slice(11)} {instance.slice(blueprint.length + 1)}{' '}
          </span>
          <span>{text.replace(COLOR_CODE, '')}</span>
        </div>
      ))}
    </div>
  )
}
