import { useLocation, useSearch } from 'wouter-preact'
import { queryOf } from '../../api/client.ts'
import { Button } from '../../components/button.tsx'
import { Field } from '../../components/form.tsx'

export type Filter = {
  /** The name of the parameter in the page's URL. */
  readonly name: string
  readonly label: string
  readonly placeholder?: string
  readonly type?: 'date'
}

/** Filters that live in the page's URL, so that a filtered list can be linked to. */
export function FilterBar({ filters }: { readonly filters: readonly Filter[] }) {
  const [path, navigate] = useLocation()
  const search = useSearch()
  const current = new URLSearchParams(location.search)
  const apply = (form: FormData) => {
    const values = filters.map(({ name }) => [name, `${form.get(name)}`.trim() || undefined])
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
      {filters.map((filter) => {
        const value = current.get(filter.name) ?? ''
        return <Field key={`${filter.name} ${value}`} {...filter} defaultValue={value} />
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
