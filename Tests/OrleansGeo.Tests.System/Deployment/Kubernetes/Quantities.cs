using System.Globalization;

namespace OrleansGeo.Tests.Deployment.Kubernetes;

/// <summary>Reads sizes of Kubernetes.</summary>
public static class Quantities
{
    /// <summary>Returns a size such as 4Gi in MiB.</summary>
    public static int Mebibytes(string size) => int.Parse(size[..^2], CultureInfo.InvariantCulture) * (size[^2..] switch
    {
        "Mi" => 1,
        "Gi" => 1 << 10,
        "Ti" => 1 << 20,
        _ => throw new FormatException(size),
    });
}
