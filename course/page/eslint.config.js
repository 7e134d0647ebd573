/* tools/lint runs eslint in this folder, with the rules of the lesson. */
export { default } from "../../lab/lesson/eslint.config.js";
