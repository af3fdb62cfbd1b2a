#pragma once

#include <boost/property_tree/xml_parser.hpp>
#include <sstream>
#include <string>

namespace crema::offsite {

/// Parses an XML document. Returns an empty tree if `text` is not valid XML.
inline boost::property_tree::ptree parse_xml(const std::string& text) try {
  std::istringstream in(text);
  boost::property_tree::ptree tree;
  read_xml(in, tree);
  return tree;
} catch (const boost::property_tree::ptree_error&) { return {}; }

}  // namespace crema::offsite
