"""Django with django-redis: a site whose sessions and cached pages are in Redis, visited by several people at a time."""

import json

import django
from common import ADDRESS, TLS, side_by_side
from django.conf import settings
from django.core.cache import cache
from django.http import JsonResponse
from django.test import Client
from django.urls import path

settings.configure(
    ALLOWED_HOSTS=["testserver"],
    CACHES={
        "default": {
            "BACKEND": "django_redis.cache.RedisCache",
            "LOCATION": f"rediss://{ADDRESS}",
            "OPTIONS": {"CONNECTION_POOL_KWARGS": TLS},
        }
    },
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"],
    ROOT_URLCONF=__name__,
    SECRET_KEY="for this test alone",
    SESSION_ENGINE="django.contrib.sessions.backends.cache",
)


def buy(request):
    basket = request.session.setdefault("basket", [])
    basket.append(request.GET["item"])
    request.session.modified = True
    with cache.lock("till", timeout=30, sleep=0.002):
        cache.set("stock", cache.get("stock") - 1)  # lost updates, if two are here
    return JsonResponse({"basket": len(basket), "sold": cache.incr("sold"), "price": cache.get_or_set("price", 499)})


urlpatterns = [path("buy", buy)]
django.setup()
cache.set_many({"stock": 1000, "sold": 0, "page:1": "old", "page:2": "old"}, timeout=600)
visitors = [Client() for _ in range(4)]


def work(worker, number):
    response = visitors[worker].get("/buy", {"item": f"item {number}"})
    assert response.status_code == 200, response.content
    cache.set_many({f"page:{worker}": number, f"page:{worker}:of": [worker, number]}, timeout=600)
    assert cache.get_many([f"page:{worker}", f"page:{worker}:of"]) == {f"page:{worker}": number, f"page:{worker}:of": [worker, number]}
    return response.json()


answers = side_by_side(work)
print(json.dumps({
    "baskets": [len(visitor.session["basket"]) for visitor in visitors],
    "sold": cache.get("sold"),
    "each_sale_counted_once": sorted(answer["sold"] for answer in answers) == list(range(1, len(answers) + 1)),
    "stock": cache.get("stock"),
    "prices": sorted({answer["price"] for answer in answers}),
    "pages": cache.delete_pattern("page:*"),
    "pages_left": len(cache.keys("page:*")),
}))
