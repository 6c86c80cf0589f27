import type { ComponentChildren } from 'preact'

export type Figure = {
  readonly label: string
  readonly value: ComponentChildren
  readonly note?: ComponentChildren
}

/** Shows a row of key figures in large type. */
export function Figures({ figures }: { readonly figures: readonly Figure[] }) {
  return (
    <dl class="figures">
      {figures.map(({ label, value, note }) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>
            <strong>{value}</strong>
            {note !== undefined && <small>{note}</small>}
          </dd>
        </div>
      ))}
    </dl>
  )
}
