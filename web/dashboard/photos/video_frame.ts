// Draws the first frame of a video for its tile (grid.ts). Nodes have no video decoder.

const shortSidePixels = 320;
/** A browser that saves data or battery may never load the video. */
const timeoutMs = 30_000;
/** WebKit may report the size after the seek. A browser without the codec never reports one. */
const lateSizeMs = 2_000;

/** Resolves with a data URL, or with undefined if the browser cannot decode the video. */
export async function drawFirstFrame(url: string): Promise<string | undefined> {
  const video = document.createElement("video");
  let timer: ReturnType<typeof setTimeout> | undefined;
  try {
    await new Promise((resolve, reject) => {
      timer = setTimeout(reject, timeoutMs);
      video.onerror = reject;
      // With only the metadata preloaded, Safari decodes no frame until it seeks.
      video.onloadedmetadata = () => video.currentTime = 0.001;
      video.onseeked = resolve;
      Object.assign(video, { muted: true, playsInline: true, preload: "metadata", src: url });
    });
    if (video.videoWidth === 0) {
      await new Promise((resolve) => {
        video.onresize = () => video.videoWidth > 0 && resolve(undefined);
        setTimeout(resolve, lateSizeMs);
      });
    }
    return video.videoWidth > 0 ? draw(video) : undefined;
  } catch {
    return undefined; // The tile keeps its icon.
  } finally {
    clearTimeout(timer);
    // Releases the connection and the decoder, of which a phone has only a few.
    video.removeAttribute("src");
    video.load();
  }
}

function draw(video: HTMLVideoElement): string {
  const scale = Math.min(1, shortSidePixels / Math.min(video.videoWidth, video.videoHeight));
  const canvas = document.createElement("canvas");
  canvas.width = video.videoWidth * scale;
  canvas.height = video.videoHeight * scale;
  canvas.getContext("2d")?.drawImage(video, 0, 0, canvas.width, canvas.height);
  return canvas.toDataURL("image/jpeg", 0.75);
}
