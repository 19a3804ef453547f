// The functions of jemalloc(3) that the store calls. They are null where the process is linked without it.
#pragma once

#include <cstddef>

extern "C" {
int mallctl(const char* name, void* old_value, std::size_t* old_length, void* new_value,
            std::size_t new_length) __attribute__((weak));
int mallctlnametomib(const char* name, std::size_t* mib, std::size_t* mib_length) __attribute__((weak));
int mallctlbymib(const std::size_t* mib, std::size_t mib_length, void* old_value, std::size_t* old_length,
                 void* new_value, std::size_t new_length) __attribute__((weak));
void* mallocx(std::size_t size, int flags) __attribute__((weak));
void dallocx(void* memory, int flags) __attribute__((weak));
}
