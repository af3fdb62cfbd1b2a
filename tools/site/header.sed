# Turns the plain comment at the top of a header into Doxygen's description of the file. Its indented lines become code.
1i /// @file
1,/^#pragma once/ {
  s|^//   |//     |
  /^\/\/ [^ ]/s|<…>|\&lt;…\&gt;|g
  s|^//|///|
}
