// The last day that a report's imported data covers.
import { dateTime } from "../lib/format";
import { Notice } from "../ui/states";

interface History {
  plant: string;
  last_day?: string;
  files: string[];
}

/** `last_day` is a day in the plant's zone already. */
export const historyEnd = ({ plant, last_day }: History) =>
  `The imported data of ${plant} ${last_day ? `ends on ${dateTime(last_day, "UTC").split(",")[0]}` : "has no dates"}`;

const FILES_SHOWN_MAX = 6;

/** With `brief`, a long list of files is only counted. */
export function HistoryEnd({ history = [], brief }: { history?: History[]; brief?: boolean }) {
  return (
    <>
      {history.map((one) => (
        <Notice key={one.plant} tone="info" title={historyEnd(one)}>
          From {brief && one.files.length > FILES_SHOWN_MAX ? `${one.files.length} files` : one.files.join(", ")}
        </Notice>
      ))}
    </>
  );
}
