// A deleter for objects of C libraries: std::unique_ptr<EVP_PKEY, c_deleter<EVP_PKEY_free>>.
#pragma once

namespace crema::process {

template <auto Free>
struct c_deleter {
  template <class T>
  void operator()(T* p) const {
    Free(p);
  }
};

}  // namespace crema::process
