import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Button } from '../../components/button.tsx'
import { Icon } from '../../components/icon.tsx'

type DropZoneProps = { readonly isSmall: boolean; readonly onFiles: (files: File[]) => void }

/** Takes files from a dialog, and those dropped anywhere: a near miss must not open the file. */
export function DropZone({ isSmall, onFiles }: DropZoneProps) {
  const input = useRef<HTMLInputElement>(null)
  const [isOver, setOver] = useState(false)
  useLayoutEffect(() => {
    const listening = new AbortController()
    const { signal } = listening
    const follow = (event: DragEvent) => {
      if (!event.dataTransfer?.types.includes('Files')) return
      event.preventDefault()
      setOver(event.type === 'dragover')
      if (event.type === 'drop') onFiles([...event.dataTransfer.files])
    }
    for (const type of ['dragover', 'dragleave', 'drop'] as const) {
      addEventListener(type, follow, { signal })
    }
    return () => listening.abort()
  }, [onFiles])
  return (
    <div class={`drop-zone ${isSmall ? 'compact' : ''} ${isOver ? 'over' : ''}`}>
      <Icon name="upload" />
      <p>
        {isSmall
          ? 'Drop more files here'
          : 'Drop a jar here, with its POM, sources and Javadoc if you have them'}
      </p>
      <Button onClick={() => input.current?.click()}>Choose files</Button>
      <input
        ref={input}
        type="file"
        multiple
        hidden
        onChange={({ currentTarget }) => {
          onFiles([...(currentTarget.files ?? [])])
          currentTarget.value = ''
        }}
      />
    </div>
  )
}
