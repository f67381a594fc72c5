// @ts-check
// Decodes pictures, and draws them anew for a JPEG, which then has none of their metadata.

/**
 * @param {Blob} file
 * @returns {Promise<ImageBitmap | null>} Null if this browser doesn't know the format, as most don't know HEIC.
 */
export async function decode(file) {
  try {
    return await createImageBitmap(file);
  } catch (error) {
    if (error instanceof DOMException || error instanceof RangeError) return null;
    throw error;
  }
}

/** Against fingerprinting, some browsers add slight noise to a canvas, and others replace its pixels altogether. */
export function isCanvasReadable() {
  const context = document.createElement('canvas').getContext('2d');
  if (!context) return false;
  context.fillStyle = 'rgb(100 100 100)';
  context.fillRect(0, 0, 4, 4);
  return context.getImageData(0, 0, 4, 4).data.every((value, index) => index % 4 === 3 || Math.abs(value - 100) < 16);
}

/**
 * Returns the context of a new canvas. It is white, since JPEG would turn transparent pixels black.
 * @param {number} width
 * @param {number} height
 */
export function whiteCanvas(width, height) {
  const context = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
  if (!context) throw new DOMException('The browser has no memory for a canvas of this size.');
  context.fillStyle = 'white';
  context.fillRect(0, 0, width, height);
  context.imageSmoothingQuality = 'high';
  return context;
}
