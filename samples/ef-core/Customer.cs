using System.Collections.Concurrent;

namespace OrleansGeo.Samples.EfCore;

/// <summary>The load of the sample: a customer who pays from one wallet, and notes each payment that was acknowledged.</summary>
internal sealed class Customer(string name, WalletService service)
{
    private const decimal Deposit = 1_000_000m;
    private const decimal Price = 2.50m;

    private readonly ConcurrentBag<Guid> _acknowledged = [];

    public Guid WalletId { get; } = Guid.NewGuid();

    public string Progress => $"{service.Region} {_acknowledged.Count}";

    public Task OpenWalletAsync() => service.OpenAsync(WalletId, name, Deposit);

    /// <summary>Reads the wallet and pays through the application of a region, and prints the round trips of both requests.</summary>
    public async Task PrintRoundTripsAsync(WalletService application)
    {
        var (reading, paying) = (new RoundTripLog(), new RoundTripLog());
        await application.With(reading).ReadAsync(WalletId);
        await PayAsync(application.With(paying));
        Console.WriteLine($"{name} lists the payments in {application.Region}: {reading}");
        Console.WriteLine($"{name} pays in {application.Region}: {paying}");
    }

    /// <summary>Pays on two devices at once until the end. The row version keeps them from overwriting each other's balance.</summary>
    public Task ShopAsync(Task end) => Task.WhenAll(PayUntilAsync(end), PayUntilAsync(end));

    /// <summary>Prints whether the wallet has exactly the acknowledged payments, and the balance that follows from them.</summary>
    public async Task<bool> VerifyAsync()
    {
        var wallet = await service.ReadAsync(WalletId);
        var stored = wallet.Payments.ConvertAll(payment => payment.Id);
        var (lost, unexpected) = (_acknowledged.Except(stored).Count(), stored.Except(_acknowledged).Count());
        var difference = wallet.Balance - (Deposit - (Price * _acknowledged.Count));
        Console.WriteLine(
            $"{name}: {_acknowledged.Count} payments acknowledged, {lost} lost, {unexpected} unexpected; balance off by {difference:F2}");
        return lost == 0 && unexpected == 0 && difference == 0;
    }

    private async Task PayAsync(WalletService application)
    {
        // The id is chosen before the first attempt, so that all attempts have the same one.
        var payment = Guid.NewGuid();
        await application.PayAsync(payment, WalletId, Price);
        _acknowledged.Add(payment);
    }

    private async Task PayUntilAsync(Task end)
    {
        do
        {
            await PayAsync(service);
        }
        while (await Task.WhenAny(end, Task.Delay(Random.Shared.Next(1_000))) != end);
    }
}
