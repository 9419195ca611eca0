using System.Net;
using System.Net.Sockets;

namespace OrleansGeo.Demo;

/// <summary>Binds the SQL ports. A default port that is taken is replaced, so that several demos can run.</summary>
internal sealed class SqlPorts(DemoOptions options)
{
    private const string Option = "--sql-port";

    private int _first = options.SqlPort ?? DemoOptions.DefaultSqlPort;

    /// <summary>Returns the address at which this machine reaches a listener.</summary>
    public static IPEndPoint AddressOf(Socket listener) => (IPEndPoint)listener.LocalEndPoint! switch
    {
        var bound when bound.Address.Equals(IPAddress.Any) => new(IPAddress.Loopback, bound.Port),
        var bound => bound,
    };

    /// <summary>Binds the port of the load balancer for 0, which must be the first call, or that of node k.</summary>
    /// <exception cref="DemoRefusedException">A port that the user has chosen cannot be used.</exception>
    public Socket Bind(int k)
    {
        try
        {
            return HttpPort.Bind(options.Bind, _first == 0 ? 0 : _first + k, Option);
        }
        catch (DemoRefusedException) when (options.SqlPort is null)
        {
            // The following ports probably belong to another demo too.
            _first = k == 0 ? 0 : _first;
            return HttpPort.Bind(options.Bind, 0, Option);
        }
    }
}
