// A product's picture in its form. The value is the id of a stored picture, or the data URL of a new one.

import { useLoaded } from "crema-web/core/live";
import { notify } from "crema-web/parts/notices";
import { useControl } from "./forms";
import { say } from "./owner_texts";

const CHARACTERS_MAX = 60_000; // of POST /pictures
const SIDE_PX = 480;

/** Crops to the central square, as a JPEG within the API's limit. Redrawing also removes the photo's location data. */
async function scaled(file: File): Promise<string> {
  const photo = await createImageBitmap(file);
  const cut = Math.min(photo.width, photo.height);
  for (let side = Math.min(SIDE_PX, cut); ; side = Math.ceil(side * 0.8)) {
    const canvas = Object.assign(document.createElement("canvas"), { width: side, height: side });
    const pen = canvas.getContext("2d") as CanvasRenderingContext2D;
    pen.fillStyle = "white"; // JPEG has no transparency
    pen.fillRect(0, 0, side, side);
    pen.imageSmoothingQuality = "high";
    pen.drawImage(photo, (photo.width - cut) / 2, (photo.height - cut) / 2, cut, cut, 0, 0, side, side);
    const url = canvas.toDataURL("image/jpeg", 0.8);
    if (url.length <= CHARACTERS_MAX) return url;
  }
}

export const isNewPicture = (value: unknown) => String(value).startsWith("data:");

export function PictureInput() {
  const { value, set, hidden } = useControl("pictureId");
  const [stored] = useLoaded<{ dataUrl: string }>(value && !isNewPicture(value) ? `/pictures/${value}` : undefined, {
    isConstant: true,
  });
  const url = isNewPicture(value) ? value : stored.value.data?.dataUrl;
  const choose = async (input: HTMLInputElement) => {
    const file = input.files?.[0];
    if (file) await scaled(file).then(set, () => notify(say("notAPicture"), "not-done"));
    input.value = "";
  };
  return (
    <div class="row picture-input">
      {hidden}
      {url && <img src={url} alt={say("picture")} />}
      <label class="button">
        {say("choosePicture")}
        <input class="unseen" type="file" accept="image/*" onChange={({ currentTarget }) => choose(currentTarget)} />
      </label>
      {value && (
        <button type="button" class="quiet" onClick={() => set("")}>
          {say("noPicture")}
        </button>
      )}
    </div>
  );
}
