// Joins the style sheets of all subjects into the one file that a browser gets.

import theme from "./theme.css" with { type: "text" };
import frame from "./frame.css" with { type: "text" };
import layout from "./layout.css" with { type: "text" };
import marks from "../../charts/marks.css" with { type: "text" };
import ring from "../../charts/ring.css" with { type: "text" };
import controls from "./controls.css" with { type: "text" };
import sheets from "./sheets.css" with { type: "text" };
import find from "./find.css" with { type: "text" };
import tables from "./tables.css" with { type: "text" };
import notices from "./notices.css" with { type: "text" };
import overview from "../pool/overview/overview.css" with { type: "text" };
import lanes from "../pool/overview/lanes.css" with { type: "text" };
import playground from "../pool/ring/playground.css" with { type: "text" };
import cards from "../pool/nodes/cards.css" with { type: "text" };
import orders from "../pool/orders/orders.css" with { type: "text" };
import status from "../pool/status/status.css" with { type: "text" };
import settings from "../pool/settings/settings.css" with { type: "text" };
import network from "../pool/network/network.css" with { type: "text" };
import sets from "../data/sets.css" with { type: "text" };
import sharing from "../files/sharing.css" with { type: "text" };
import uploads from "../files/uploads.css" with { type: "text" };
import file from "../files/file.css" with { type: "text" };
import prose from "./prose.css" with { type: "text" };
import offline from "../files/offline.css" with { type: "text" };
import fileList from "../files/file_list.css" with { type: "text" };
import photos from "../files/photos.css" with { type: "text" };
import rowMenu from "../files/row_menu.css" with { type: "text" };
import history from "../files/history.css" with { type: "text" };
import space from "../files/space.css" with { type: "text" };
import login from "../access/login.css" with { type: "text" };
import computers from "../access/computers.css" with { type: "text" };
import visibility from "./visibility.css" with { type: "text" };

/** Of two equally specific rules, the later one applies, so general subjects come first. */
export const styleSheet: string = [
  theme,
  frame,
  layout,
  marks,
  ring,
  controls,
  sheets,
  find,
  tables,
  notices,
  overview,
  lanes,
  playground,
  cards,
  orders,
  status,
  settings,
  network,
  sets,
  sharing,
  uploads,
  file,
  prose,
  offline,
  fileList,
  photos,
  rowMenu,
  history,
  space,
  login,
  computers,
  visibility,
].join("\n");
