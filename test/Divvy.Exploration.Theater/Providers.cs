using Divvy.Entities;

namespace Divvy.Exploration.Theater;

public sealed class Providers(Outside outside) : Effect
{
    public void Charge(int cents) => outside.Charge(KeyUnless(Mistake.ChargeWithoutId), cents); // ChargeWithoutId

    public void Refund(Guid charge) => outside.Refund(KeyUnless(Mistake.RefundWithoutId), charge); // RefundWithoutId

    public void Mail(string address) => outside.Mail(Id, address);

    private Guid KeyUnless(Mistake mistake) => outside.Has(mistake) ? Guid.NewGuid() : Id;
}
