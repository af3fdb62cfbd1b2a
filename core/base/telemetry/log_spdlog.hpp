// Compiles spdlog and fmt from their headers into namespaces that only Crema uses. A program may link other versions of these libraries,
// and the linker would otherwise mix functions that have the same name (ADR 95). Include their headers only here.
#pragma once

#undef SPDLOG_COMPILED_LIB  // a parent project may define it for all of its directories
#ifndef FMT_HEADER_ONLY
#define FMT_HEADER_ONLY
#endif
#if !defined(SPDLOG_FMT_EXTERNAL) && !__has_include(<spdlog/fmt/bundled/format.h>)  // distributions remove the bundled fmt
#define SPDLOG_FMT_EXTERNAL 1
#endif

#define spdlog crema_spdlog
#define fmt crema_fmt
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/ansicolor_sink.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/rotating_file_sink.h>
#undef fmt
#undef spdlog

namespace spdlog = crema_spdlog;
