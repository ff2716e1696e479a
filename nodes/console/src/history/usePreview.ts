// Keeps the node's preview in step with the files and the user's choices.
import { useEffect, useState } from "preact/hooks";
import type { Preview, Reading } from "./reading";
import { upload } from "./upload";

interface Result {
  files?: File[];
  reading?: Reading;
  preview?: Preview;
  error?: Error;
}

/** After an error, the last preview of these files stays, so that the user can take the choice back. */
export function usePreview(plant: string, files: File[], reading: Reading) {
  const [result, setResult] = useState<Result>({});
  useEffect(() => {
    if (!files.length) return;
    let current = true;
    upload(plant, files, reading).then(
      (preview) => current && setResult({ files, reading, preview }),
      (error: Error) =>
        current && setResult((before) => ({ ...(before.files === files && before), files, reading, error })),
    );
    return () => void (current = false);
  }, [plant, files, reading]);
  const { preview, error, reading: shown }: Result = result.files === files ? result : {};
  return { preview, error, loading: files.length > 0 && shown !== reading };
}
