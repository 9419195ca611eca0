using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Api.Access.Callers;

/// <summary>Identifies the caller whose limits apply to a request: by its credential, or else by its remote address.</summary>
/// <param name="Holder">The <see cref="Credential.Description"/>, which is the same for all tokens of a subject.</param>
/// <param name="Address">The address. For IPv6 it is the 64-bit network, because one client may own all addresses in it.</param>
internal readonly record struct CallerId(string? Holder, IPAddress? Address)
{
    private const int NetworkBytes = 8;

    /// <summary>Returns the caller of a request that was authenticated or needs no key.</summary>
    public static CallerId Of(HttpContext http) =>
        Credential.Of(http) is { } caller ? new(caller.Description, null) : At(http.Connection.RemoteIpAddress);

    /// <summary>Returns the caller at an address.</summary>
    public static CallerId At(IPAddress? address) => new(null, address switch
    {
        { IsIPv4MappedToIPv6: true } => address.MapToIPv4(),
        { AddressFamily: AddressFamily.InterNetworkV6 } when !IPAddress.IsLoopback(address) => NetworkOf(address),
        _ => address,
    });

    public override string ToString() => Holder ?? $"the address {Address?.ToString() ?? "of this process"}";

    private static IPAddress NetworkOf(IPAddress address)
    {
        var bytes = address.GetAddressBytes();
        bytes.AsSpan(NetworkBytes).Clear();
        return new(bytes);
    }
}
