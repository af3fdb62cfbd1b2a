// A deleter for objects of C libraries: std::unique_ptr<EVP_PKEY, freed<EVP_PKEY_free>>.
#pragma once

namespace crema::process {

template <auto Free>
struct freed {
  template <class T>
  void operator()(T* p) const {
    Free(p);
  }
};

}  // namespace crema::process
