using Microsoft.Extensions.Primitives;

namespace OrleansGeo.Api.Requests;

/// <summary>
/// Reads <c>Geo-Int64: string | number</c>, which selects how responses represent the int64 values of rows and keys. JavaScript reads every
/// JSON number as a double, which rounds whole numbers above 2^53. Requests may use both forms, whatever the header says.
/// </summary>
internal static class Int64Header
{
    /// <summary>The name of the header.</summary>
    public const string Name = "Geo-Int64";

    private const string AsString = "string";

    /// <summary>Returns whether the header may have this value.</summary>
    public static bool IsKnown(string value) => value is AsString or "number";

    /// <summary>Returns whether the request asks for strings.</summary>
    public static bool WantsStrings(HttpContext http) =>
        http.Request.Headers.TryGetValue(Name, out StringValues value) && string.Equals(value, AsString, StringComparison.Ordinal);

    /// <summary>
    /// Declares that the response depends on the header. So no cache returns one form to a client that asks for the other.
    /// </summary>
    public static void Vary(HttpResponse response) => response.Headers.Vary = Name;
}
