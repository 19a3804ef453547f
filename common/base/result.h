// Result<T>: a value or an error, for operations that are expected to fail at times. There are no exceptions
// on the data path.
//
// A function that can fail for reasons outside the program returns Result<T>; a broken invariant of the
// program itself is an INVARIANT (check.h). An Error is one sentence for a person: what, where, why, what to
// do.
#pragma once

#include <new>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "common/base/check.h"

namespace ringhold {

struct Error {
  std::string message;
};

// A union, not a std::variant: that takes 90 functions for each T, and a tenth of the whole build's time.
template <typename T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}       // NOLINT(google-explicit-constructor)
  Result(Error error) : error_(std::move(error)), ok_(false) {}  // NOLINT(google-explicit-constructor)
  Result(const Result& other) requires std::is_copy_constructible_v<T> { construct(other); }
  Result(Result&& other) noexcept { construct(std::move(other)); }
  Result& operator=(Result other) noexcept {
    destroy();
    construct(std::move(other));
    return *this;
  }
  ~Result() { destroy(); }

  bool ok() const { return ok_; }
  explicit operator bool() const { return ok(); }

  // Precondition: ok().
  T& value() {
    INVARIANT(ok());
    return value_;
  }
  const T& value() const {
    INVARIANT(ok());
    return value_;
  }
  T& operator*() { return value(); }
  const T& operator*() const { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  // Precondition: !ok().
  const Error& error() const {
    INVARIANT(!ok());
    return error_;
  }

 private:
  // Copies or moves. Precondition: neither member of the union is alive.
  template <typename Other>
  void construct(Other&& other) {
    ok_ = other.ok_;
    if (ok_) {
      new (&value_) T(std::forward<Other>(other).value_);
    } else {
      new (&error_) Error(std::forward<Other>(other).error_);
    }
  }
  void destroy() {
    if (ok_) {
      value_.~T();
    } else {
      error_.~Error();
    }
  }

  union {
    T value_;
    Error error_;
  };
  bool ok_;
};

// For operations without a value.
template <>
class [[nodiscard]] Result<void> {
 public:
  Result() = default;
  Result(Error error) : error_(std::move(error)) {}  // NOLINT(google-explicit-constructor)

  bool ok() const { return !error_.has_value(); }
  explicit operator bool() const { return ok(); }
  const Error& error() const {
    INVARIANT(error_.has_value());
    return *error_;
  }

 private:
  std::optional<Error> error_;
};

}  // namespace ringhold
