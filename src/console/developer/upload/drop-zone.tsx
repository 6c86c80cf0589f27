import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Button } from '../../components/button.tsx'
import { Icon } from '../../components/icon.tsx'

type DropZoneProps = { readonly isSmall: boolean; readonly onFiles: (files: File[]) => void }

/**
 * Accepts files from a file picker or by drag and drop. Drops are handled anywhere on the page,
 * since the browser would otherwise open a file that is dropped outside the zone.
 */
export function DropZone({ isSmall, onFiles }: DropZoneProps) {
  const input = useRef<HTMLInputElement>(null)
  const [isDraggingOver, setDraggingOver] = useState(false)
  useLayoutEffect(() => {
    const controller = new AbortController()
    const { signal } = controller
    const onDrag = (event: DragEvent) => {
      if (!event.dataTransfer?.types.includes('Files')) return
      event.preventDefault()
      setDraggingOver(event.type === 'dragover')
      if (event.type === 'drop') onFiles([...event.dataTransfer.files])
    }
    for (const type of ['dragover', 'dragleave', 'drop'] as const) {
      addEventListener(type, onDrag, { signal })
    }
    return () => controller.abort()
  }, [onFiles])
  return (
    <div class={`drop-zone ${isSmall ? 'compact' : ''} ${isDraggingOver ? 'over' : ''}`}>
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
