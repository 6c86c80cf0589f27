import { useLocation, useSearch } from 'wouter-preact'
import { queryOf } from '../../api/client.ts'
import { Button } from '../../components/button.tsx'
import { Field, Select } from '../../components/form.tsx'

export type Filter = {
  /** Name of the URL query parameter that holds the filter's value. */
  readonly name: string
  readonly label: string
  readonly placeholder?: string
  readonly type?: 'date'
  /** The choices, if the filter is not free text. */
  readonly options?: readonly { readonly value: string; readonly label: string }[]
}

/** Renders filter fields. Their values are kept in the URL, so a filtered list can be shared. */
export function FilterBar({ filters }: { readonly filters: readonly Filter[] }) {
  const [path, navigate] = useLocation()
  const search = useSearch()
  const parameters = new URLSearchParams(location.search)
  const apply = (form: FormData) => {
    const values = filters.map(({ name }) => {
      const text = String(form.get(name)).trim()
      return [name, text || undefined]
    })
    navigate(path + queryOf(Object.fromEntries(values)))
  }
  return (
    <form
      class="filter-bar"
      onSubmit={(event) => {
        event.preventDefault()
        apply(new FormData(event.currentTarget))
      }}
    >
      {filters.map(({ options, ...filter }) => {
        const value = parameters.get(filter.name) ?? ''
        const key = `${filter.name} ${value}`
        if (options) return <Select key={key} {...filter} options={options} value={value} />
        return <Field key={key} {...filter} defaultValue={value} />
      })}
      <div class="row">
        <Button type="submit" icon="filter">
          Filter
        </Button>
        {search !== '' && (
          <Button kind="quiet" onClick={() => navigate(path)}>
            Clear
          </Button>
        )}
      </div>
    </form>
  )
}
